// The help dialog, which explains the diagram, the terminology and the keyboard shortcuts.

import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { Dialog } from "./dialog.tsx";

const TOPICS = {
  Terms:
    "Time is divided into numbered terms, each with one leader at most. Each term has a colour, and t2 is short for term 2.",
  Nodes:
    "The leader wears a crown. The ring around a follower is its election timer. Select a node to see its state and to break it.",
  Values:
    "Each node shows the last value of x that it has saved. A question mark says that the node does not know yet whether that value is committed.",
  Messages:
    "Requests are filled, responses hollow. Small arrows are heartbeats, or messages that will not arrive. Select a message to pause; you can then drop it.",
  Entries:
    "x=2 is a write. A leader opens its term with a no-op. conf and joint list the members. snap marks entries that a snapshot has replaced.",
  Stages:
    "An entry is first in memory, then on disk. Once committed it is never replaced, and each node applies it to its copy of x.",
  Timeline:
    "Drag through it. A triangle is an action, a circle a response to a client, a diamond a broken rule. Act in the past to start another future.",
  Keyboard:
    "Space plays and pauses. Left and Right move by one event, and with Shift to the next notable one. In a lesson without the timeline, they move by one step, and Space presses the button that continues.",
  Digest:
    "A hash of all events so far. A link replays the same run in any browser, and the digest confirms it.",
};

/** The button for help, and its dialog. */
export function Help(): VNode {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button type="button" aria-haspopup="dialog" onClick={() => setOpen(true)}>Help</button>
      {isOpen && (
        <Dialog title="How to read the page" onClose={() => setOpen(false)}>
          <dl class="menu">
            {Object.entries(TOPICS).map(([topic, text]) => (
              <div key={topic}>
                <dt>
                  <b>{topic}</b>
                </dt>
                <dd>{text}</dd>
              </div>
            ))}
          </dl>
        </Dialog>
      )}
    </>
  );
}
