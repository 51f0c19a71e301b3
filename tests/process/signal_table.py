"""Starts a program behind a wrapper, signals it in each way, and prints as JSON what it has seen.

Usage: signal_table.py PLACE SIGNALS [WORD...]

PLACE is terminal, nohup (on a terminal) or daemon. SIGNALS has names with commas. The words are the
wrapper; without them the program runs bare. Deno cannot open a pseudo-terminal.
"""

import contextlib, fcntl, json, os, pty, signal, socket, struct, sys, termios

# It reports each delivery by the wakeup descriptor, since Python's handlers would merge two.
PROGRAM = """
import json, os, signal, socket, sys
driver = socket.create_connection(("127.0.0.1", int(sys.argv[1])))
numbers = [signal.Signals["SIG" + name] for name in "HUP INT QUIT TERM USR2 ALRM WINCH".split()]
facts = {
    "parent": os.getppid(),
    "ignored": [each.name for each in numbers if signal.getsignal(each) == signal.SIG_IGN],
    "isInGroup": os.getpgrp() == os.getsid(0),
    "hasTerminal": os.isatty(0) and os.tcgetpgrp(0) == os.getpgrp(),
}
for each in numbers: signal.signal(each, lambda *_: None)
driver.settimeout(60)
signal.set_wakeup_fd(driver.fileno())
driver.sendall(json.dumps(facts).encode() + b"\\n")
driver.recv(1)
signal.signal(signal.SIGINT, signal.SIG_DFL)
os.kill(os.getpid(), signal.SIGINT)
"""

place, names, *wrapper = sys.argv[1:]
socket.setdefaulttimeout(60)
listener = socket.create_server(("127.0.0.1", 0))
line = [*wrapper, sys.executable, "-c", PROGRAM, str(listener.getsockname()[1])]
leader, terminal = (os.fork(), None) if place == "daemon" else pty.fork()
if leader == 0:
    for each in signal.SIGHUP, signal.SIGINT, signal.SIGQUIT:
        signal.signal(each, signal.SIG_DFL)
    os.dup2(os.open(os.devnull, os.O_WRONLY), 1)
    if place == "daemon":
        os.setsid()
        os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    if place == "nohup":
        line.insert(0, "nohup")
    os.execvp(line[0], line)


def family(pid):
    yield pid
    for thread in os.listdir(f"/proc/{pid}/task"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            for child in open(f"/proc/{pid}/task/{thread}/children").read().split():
                yield from family(int(child))


def send(sender, number):
    if sender == "kill":
        os.kill(leader, number)
    elif sender == "group":
        os.killpg(leader, number)
    elif sender == "systemd":
        # Children first, so that a busy machine cannot make this sender a slow one.
        for pid in reversed(list(family(leader))):
            os.kill(pid, number)
    elif number == signal.SIGWINCH:
        fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("4H", 30, 100, 0, 0))
    else:
        os.write(terminal, b"\x03" if number == signal.SIGINT else b"\x1c")


def received():
    """Waits for a signal. SIGALRM then follows every repetition through the wrapper."""
    numbers = reports.read(1)
    # Not to the leader: of two signals that `deno task` gets at once, it passes on only one.
    os.kill(parent if wrapper else leader, signal.SIGALRM)
    while (number := reports.read(1)) not in (b"", bytes([signal.SIGALRM])):
        numbers += number
    return " ".join(signal.Signals(each).name[3:] for each in numbers)


try:
    program, _ = listener.accept()
    reports = program.makefile("rb")
    table = json.loads(reports.readline())
    parent = table.pop("parent")
    for sender in "kill", "group", "systemd", "terminal":
        for name in names.split(","):
            if sender != "terminal" or terminal and name in ("INT", "QUIT", "WINCH"):
                send(sender, signal.Signals["SIG" + name])
                table[f"{name} from {sender}"] = received()
    program.sendall(b".")
    table["end"] = os.waitstatus_to_exitcode(os.waitpid(leader, 0)[1])
    print(json.dumps(table))
except BaseException:
    os.killpg(leader, signal.SIGKILL)
    raise
