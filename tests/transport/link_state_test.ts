import { assertEquals } from "@std/assert";
import { type LinkEvent, type LinkPhase, stepLink } from "../../transport/link_state.ts";

const PHASES: readonly LinkPhase[] = ["waiting", "dialing", "greeting", "open", "closed"];
const EVENTS: readonly LinkEvent[] = [
  "dial",
  "connected",
  "authenticated",
  "adopted",
  "broke",
  "stop",
];

/** Every cell in which something happens; in all others the link stays as it is. */
const TABLE: Readonly<Record<string, string>> = {
  "waiting dial": "dialing: connect",
  "waiting adopted": "open: drop adopt listen reportUp",
  "waiting stop": "closed: drop",
  "dialing connected": "greeting: handshake",
  "dialing adopted": "open: drop adopt listen reportUp",
  "dialing broke": "waiting: drop wait reportFailure",
  "dialing stop": "closed: drop",
  "greeting authenticated": "open: listen reportUp",
  "greeting adopted": "open: drop adopt listen reportUp",
  "greeting broke": "waiting: drop wait reportFailure",
  "greeting stop": "closed: drop",
  "open adopted": "open: drop adopt listen reportDown reportUp",
  "open broke": "waiting: drop wait reportDown",
  "open stop": "closed: drop",
};

function* cells(): Generator<{ phase: LinkPhase; event: LinkEvent }> {
  for (const phase of PHASES) {
    for (const event of EVENTS) yield { phase, event };
  }
}

Deno.test("stepLink matches the expected transition table for every phase and event", () => {
  for (const { phase, event } of cells()) {
    const step = stepLink(phase, event);
    const cell = `${phase} ${event}`;
    assertEquals(
      `${cell} -> ${step.phase}: ${step.actions.join(" ")}`.trimEnd(),
      `${cell} -> ${TABLE[cell] ?? `${phase}:`}`,
    );
  }
});

Deno.test("every link phase is reachable from the initial waiting phase", () => {
  const reached = new Set<LinkPhase>(["waiting"]);
  for (const phase of reached) {
    for (const event of EVENTS) reached.add(stepLink(phase, event).phase);
  }
  assertEquals([...reached].sort(), [...PHASES].sort());
});

Deno.test("a link reports up when it opens, and down when it breaks or is replaced", () => {
  for (const { phase, event } of cells()) {
    const { phase: next, actions } = stepLink(phase, event);
    const opens = next === "open" && actions.length > 0;
    const breaks = phase === "open" && event !== "stop" && actions.length > 0;
    assertEquals(actions.includes("reportUp"), opens, `${phase} ${event}`);
    assertEquals(actions.includes("reportDown"), breaks, `${phase} ${event}`);
  }
});

Deno.test("every phase change except normal connection progress first drops the link's socket and timer", () => {
  const holding: readonly LinkPhase[] = ["dialing", "greeting", "open", "waiting"];
  const forwards = ["connected", "authenticated", "dial"];
  for (const { phase, event } of cells()) {
    const { phase: next, actions } = stepLink(phase, event);
    if (next === phase || !holding.includes(phase) || forwards.includes(event)) continue;
    assertEquals(actions[0], "drop", `${phase} ${event}`);
  }
});

Deno.test("a closed link stays closed and does nothing", () => {
  for (const event of EVENTS) {
    assertEquals(stepLink("closed", event), { phase: "closed", actions: [] });
  }
});
