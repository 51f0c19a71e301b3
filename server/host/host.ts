// The environment of a node: time, randomness, disk, network and the limits of its process. Apart
// from TLS and its credential files, a node uses nothing else that differs between two runs, so a
// simulator can run it in virtual time.

import type { Vfs } from "@raftkv/storage";
import type { DialCertificates, DialHeadersAndCallbacks, PeerSocket } from "@raftkv/transport";
import type { Scheduler } from "../scheduler.ts";
import type { Bucket, BucketAddress } from "./bucket.ts";

/**
 * A node's access to its environment: time, randomness, disk and network. A simulator can replace
 * it.
 */
export interface Host {
  /** Time and timers. */
  readonly clock: Clock;
  /** Shares the thread between long work and requests. */
  readonly scheduler: Scheduler;
  /**
   * Returns `count` cryptographically random bytes, at most 65,536. All randomness of a node,
   * except that of TLS, derives from them.
   */
  readonly randomBytes: (count: number) => Uint8Array<ArrayBuffer>;
  /** The file system. */
  readonly disk: Disk;
  /** Ports and connections. */
  readonly network: Network;
  /** Returns the client of a bucket. It connects with its first request. */
  readonly openBucket: (address: BucketAddress) => Bucket;
  /** The limits of the process, and what it uses of them. */
  readonly resources: Resources;
}

/** Time and timers, in milliseconds. */
export interface Clock {
  /** Returns the monotonic time. */
  nowMs(): number;
  /** Returns the system's time since 1970, as an integer. It may jump either way. */
  dateMs(): number;
  /** The system's time at which the monotonic time was 0. */
  readonly originMs: number;
  /** Calls `ring` once after a delay, and never synchronously. A negative delay counts as 0. */
  setTimer(delayMs: number, ring: () => void): Timer;
}

/** A timer that was set. */
export interface Timer {
  /** Cancels the timer. It has no effect if the timer has already fired. */
  cancel(): void;
  /** Sets whether the pending timer keeps the process alive. A new timer does. */
  keepAlive(isKept: boolean): void;
}

/**
 * A node's file system. All methods except `readTail` are asynchronous, so that a hung volume
 * blocks only the work that needs it. Only their owner may read new files and directories.
 */
export interface Disk {
  /** The same file system, through the interface that the log and the snapshots use. */
  readonly vfs: Vfs;
  /** Returns the names in a directory, in no order; null if there is no such directory. */
  list(directory: string): Promise<readonly string[] | null>;
  /** Returns the size and age of a file; null if there is none. */
  stat(path: string): Promise<FileStatus | null>;
  /** Opens a file at its start; null if there is none. */
  openReader(path: string): Promise<FileReader | null>;
  /** Opens a file at its end, and creates it if there is none. `replace` empties it first. */
  openWriter(path: string, mode: "append" | "replace"): Promise<FileWriter>;
  /** Creates an empty file, and returns true, unless there is one. Of two callers, only one succeeds. */
  createIfMissing(path: string): Promise<boolean>;
  /**
   * Creates a file on the volume of a directory, with `readerCount` handles for reading. It has no name,
   * and so ends with the process.
   */
  openUnnamed(directory: string, readerCount: number): Promise<UnnamedFile>;
  /** Returns the last bytes of a file, at most `bytesMax`; null if there is no such file. */
  readTail(path: string, bytesMax: number): Uint8Array | null;
  /** Renames a file, replacing any file at the new path. */
  rename(from: string, to: string): Promise<void>;
  /** Removes a file, if there is one. */
  remove(path: string): Promise<void>;
  /** Makes a directory and its missing parents durably. */
  makeDirectory(path: string): Promise<void>;
  /** Syncs a directory, which makes earlier creations, renames and removals in it durable. */
  syncDirectory(path: string): Promise<void>;
  /** Returns the free space of a directory's volume; null if the process cannot find it out. */
  freeBytes(directory: string): Promise<number | null>;
  /**
   * Returns the size of a directory's volume, which may be too large if `freeBytes` is unknown; null if
   * the process may not ask for it.
   */
  volumeBytes(directory: string): Promise<number | null>;
  /** Returns a number that is the same for all directories of one volume. */
  volumeOf(directory: string): Promise<number>;
}

/** The size and age of a file. */
interface FileStatus {
  readonly sizeBytes: number;
  /**
   * The system's time of the last change, in milliseconds since 1970; null if the file system has
   * none.
   */
  readonly modifiedMs: number | null;
}

/** A file that is open for reading. A rename or removal does not affect it. */
export interface FileReader extends Disposable {
  /** Reads the next bytes into `space`, and returns how many; null at the end of the file. */
  read(space: Uint8Array): Promise<number | null>;
}

/** A file that is open for writing. */
export interface FileWriter extends Disposable {
  /** Appends all bytes. After a failure, a part of them may be in the file. */
  write(bytes: Uint8Array): Promise<void>;
  /** Makes the file's bytes and size durable. */
  sync(): Promise<void>;
}

/** A handle of a file. Its reads run one at a time. */
export interface ReadHandle {
  /** Reads into `space`, and returns the number of bytes, which is smaller only at the end of the file. */
  readAt(offsetBytes: number, space: Uint8Array): Promise<number>;
}

/** A temporary file. Its writes and truncations must not overlap. */
export interface UnnamedFile {
  /** Their reads may overlap with each other, and with any other operation. */
  readonly readers: readonly ReadHandle[];
  /** Writes all bytes at an offset. */
  writeAt(offsetBytes: number, bytes: Uint8Array): Promise<void>;
  /** Moves the written bytes to the disk. It may overlap with any other operation. */
  sync(): Promise<void>;
  /** Cuts the file to a smaller size. */
  truncate(sizeBytes: number): Promise<void>;
  /** Closes the file, which frees its space. */
  close(): Promise<void>;
}

/** A node's access to the network: it opens ports, sends HTTP requests and connects to peers. */
export interface Network {
  /**
   * Opens a TCP port.
   *
   * @throws {PortTakenError} if another program has it
   */
  listen(address: PortAddress): ListeningPort;
  /** Sends a request like the standard `fetch`. It bypasses any configured proxy. */
  fetch(
    url: string,
    init: OutgoingRequest,
    certificates: DialCertificates | null,
  ): Promise<Response>;
  /** Whether the `fetch` that was given this signal still waits for DNS. */
  isLookingUp(signal: AbortSignal): boolean;
  /**
   * Opens a WebSocket to a peer's `ws:` or `wss:` URL. It returns at once; the socket's handlers
   * report success or failure.
   */
  dialPeer(
    url: string,
    certificates: DialCertificates | null,
    extras?: DialHeadersAndCallbacks,
  ): PeerSocket;
}

/** A request to another node. */
export interface OutgoingRequest {
  /** `GET` if not given. */
  readonly method?: string;
  /** The request headers, by name. */
  readonly headers: Readonly<Record<string, string>>;
  /** The request body, if any. */
  readonly body?: string;
  /** Aborts the request. */
  readonly signal: AbortSignal;
}

/** The address of a port. */
export interface PortAddress {
  /** A host name or IP address of this machine. */
  readonly host: string;
  /** The number of the port; 0 asks for any free one. */
  readonly port: number;
}

/** An open TCP port. */
export interface ListeningPort {
  /** The IP address and port number to which the socket is bound. */
  readonly address: PortAddress;
  /**
   * Waits for the next connection. Rejects once the port is closed, or if the process has run out
   * of file descriptors.
   */
  accept(): Promise<IncomingConnection>;
  /** Closes the port. Accepted connections stay open. */
  close(): void;
}

/** A connection that a port has accepted. */
export interface IncomingConnection {
  /** The connection's byte stream. Each write is sent at once, without Nagle's delay. */
  readonly stream: ByteStream;
  /** The IP address of the client. */
  readonly remoteAddress: string;
  /** The IP address of this machine to which it has connected, if the host knows that. */
  readonly localAddress?: string | undefined;
}

/** A two-way stream of bytes, such as a TCP connection. */
export interface ByteStream {
  /**
   * Reads into `space`, and returns the number of bytes read; null once the other side has finished
   * sending.
   */
  read(space: Uint8Array): Promise<number | null>;
  /** Writes some of the bytes, and returns how many. */
  write(bytes: Uint8Array): Promise<number>;
  /** Closes the sending direction, which tells the other side that no more bytes follow. */
  closeWrite(): Promise<void>;
  /** Ends the connection at once. Pending reads and writes reject, and a second call may throw. */
  close(): void;
}

/** The port is in use by another program. */
export class PortTakenError extends Error {
  /** Always `PortTakenError`. */
  override readonly name = "PortTakenError";
  /** The number of the port that is in use. */
  readonly port: number;

  /**
   * Creates the error, with a message that names the address.
   *
   * @param host The host name or IP address on which the node tried to listen.
   */
  constructor(host: string, port: number) {
    super(`Cannot listen on ${host}:${port}: The port is taken`);
    this.port = port;
  }
}

/** The limits of a process, and what it uses of them. */
export interface Resources {
  /** Returns the memory that the process may use. */
  memoryLimits(): MemoryLimits;
  /** Returns the memory that the process uses now. */
  usage(): ProcessUsage;
  /** Returns the CPU time that the process has used so far, in user and kernel mode. */
  cpuMs(): number;
  /** Begins a full garbage collection, which runs in small steps between other work. */
  collectGarbage(): void;
  /**
   * Returns how many more files the process may open, counting no further than `countMax`.
   *
   * @param path A file or directory that the process may read.
   */
  freeDescriptors(path: string, countMax: number): number;
}

/** The memory limits of a process. */
export interface MemoryLimits {
  /**
   * The memory limit of the process's cgroup, or else the memory of the machine. It is an estimate
   * if the process may not ask for it.
   */
  readonly memoryBytes: number;
  /** The limit of V8's heap. */
  readonly heapBytes: number;
}

/** The memory that a process uses. */
export interface ProcessUsage {
  readonly residentBytes: number;
  /** The used part of V8's heap. */
  readonly heapUsedBytes: number;
  /** The size of the buffers outside the heap, including those that are garbage. */
  readonly bufferBytes: number;
}
