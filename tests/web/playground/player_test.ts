// Playback, branches and links of the playground.

import { assert, assertEquals, assertNotEquals, assertRejects } from "@std/assert";
import { linkTo, simulateLinkedRun } from "../../../web/playground/play/link.ts";
import { LESSONS } from "../../../web/playground/scenarios/lessons.ts";
import { heavy } from "../../support/heavy.ts";

Deno.test("an action after rewinding starts a new timeline branch and keeps the original", async () => {
  const { player } = await simulateLinkedRun("");
  player.act("write n1");
  player.seek(60);
  const first = player.recording.frames.slice(0, 61);
  assertEquals(player.branches.length, 1);
  player.seek(20);
  player.act("kill n1");
  player.seek(60);
  assertEquals(player.recording.frames.slice(0, 21), first.slice(0, 21));
  assertNotEquals(player.frame.digest, first[60]!.digest);
  player.seekTime(Infinity, player.branches[0]);
  assertEquals(player.frame, first[60]);
});

Deno.test("a shared link replays the user's actions to the same state, also inside a lesson", async () => {
  for (const start of ["#nodes=3", "#lesson=split-brain"]) {
    const session = await simulateLinkedRun(start);
    session.player.play();
    for (const action of ["write n2", "kill n1", "link n2 n3 slow", "restart n1", "add n2"]) {
      session.player.advance(777);
      session.player.act(action);
    }
    session.player.advance(5_000);
    const replayed = await simulateLinkedRun(linkTo(session));
    assertEquals([replayed.player.frame, replayed.hasDiverged], [session.player.frame, false]);
    assert((await simulateLinkedRun(`${linkTo(session)}0`)).hasDiverged);
  }
});

Deno.test("playback follows the speed, and stops at the end of a step", async () => {
  const [{ player: slow }, { player: fast }] = [
    await simulateLinkedRun("#lesson=write"),
    await simulateLinkedRun("#lesson=write"),
  ];
  fast.speed = 4;
  for (const player of [slow, fast]) player.play();
  slow.advance(2_400);
  fast.advance(600);
  assert(slow.nowMs > slow.recording.frames[0]!.atMs);
  assertEquals(fast.nowMs, slow.nowMs);
  fast.advance(1e6);
  assertEquals([fast.index, fast.isPlaying], [fast.recording.stepEnds[0], false]);
});

Deno.test("no step of a lesson animates for more than ten seconds", heavy, async () => {
  for (const name of LESSONS.keys()) {
    const { player } = await simulateLinkedRun(`#lesson=${name}`);
    for (const end of player.recording.stepEnds) {
      player.play();
      player.advance(10_001);
      assertEquals([name, player.index, player.isPlaying], [name, end, false]);
    }
  }
});

Deno.test("a malformed link is refused with its reason", async () => {
  const node = '{"id":"a","voter":true,"up":true}';
  const reasons = {
    "lesson=constructor": 'There is no lesson "constructor". Choose from basics',
    "bug=": 'There is no bug ""',
    "leson=write": 'The field "leson" has no meaning',
    "nodes=0": "1 to 9 nodes",
    "seed=x": '"seed" must be a whole number',
    "seed=1&without=rain": 'There is no fault "rain"',
    "at=-1": '"at" must be a whole number',
    "do=kill": '"kill" is not a valid move',
    "do=1+0+toString": '"toString" is not one of write',
    "do=1+0+kill+n8": '"n8" is not one of n1',
    "do=1+0+clock+n1+0": '"0" is not one of 0.25',
    "do=1+0+drop+999": "not in flight",
    "do=9+0+heal&do=2+0+heal": "cannot happen",
    "do=1+900+heal": "cannot happen",
    "from={": "not JSON",
    "from=null": "must list 1 to 9 nodes",
    'from={"nodes":[{"id":"<b>"}]}': "not a valid node id",
    [`from={"nodes":[${node},${node}]}`]: "same id",
    [`from={"nodes":[${node}]}&stop=b`]: 'no node "b"',
  };
  for (const [link, reason] of Object.entries(reasons)) {
    await assertRejects(() => simulateLinkedRun(link), RangeError, reason);
  }
});
