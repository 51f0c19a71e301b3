// Posts the messages that are ready together as one, since a post costs far more than a message in it.

import { nextTick } from "node:process";

/** Returns a function that sends a message with the next batch. */
export function batching<Message>(
  post: (messages: readonly Message[]) => void,
): (message: Message) => void {
  let waiting: Message[] = [];
  const flush = () => {
    const messages = waiting;
    waiting = [];
    post(messages);
  };
  return (message) => {
    // A tick that a microtask asks for follows all microtasks, and so all writes of a burst.
    if (waiting.push(message) === 1) void Promise.resolve().then(() => nextTick(flush));
  };
}
