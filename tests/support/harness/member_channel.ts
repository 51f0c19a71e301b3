// Both ends of a member's channel on one thread, so that a test can also reach into the node.

import type { RunningNode, StoreNode } from "@raftkv/server";
import { AppEnd } from "../../../server/embed/channel/app_end.ts";
import { batching } from "../../../server/embed/channel/batching.ts";
import type { MessageToApp, MessageToNode } from "../../../server/embed/channel/messages.ts";
import { NodeEnd } from "../../../server/embed/channel/node_end.ts";
import { OwnNode } from "../../../server/embed/in_process_transport.ts";

/** Carries the messages of each direction to the function that it is given. */
export interface Carrier {
  toNode(deliver: (messages: readonly MessageToNode[]) => void): (message: MessageToNode) => void;
  toApp(deliver: (messages: readonly MessageToApp[]) => void): (message: MessageToApp) => void;
}

/** Returns the app's end of a channel to a node. */
export function channelTo(node: RunningNode, carrier: Carrier): AppEnd {
  const app = new AppEnd(carrier.toNode((messages) => served.receive(messages)));
  const served: NodeEnd = new NodeEnd(
    new OwnNode(node as StoreNode),
    carrier.toApp((messages) => app.receive(messages)),
  );
  return app;
}

/** Posts the messages to ports, as between the threads of a member. */
export class PortCarrier implements Carrier, Disposable {
  readonly #ports: MessagePort[] = [];
  readonly toApp = this.toNode;

  toNode<Message>(deliver: (messages: readonly Message[]) => void): (message: Message) => void {
    const { port1, port2 } = new MessageChannel();
    this.#ports.push(port1, port2);
    port2.onmessage = ({ data }) => deliver(data);
    return batching((messages) => port1.postMessage(messages));
  }

  [Symbol.dispose](): void {
    for (const port of this.#ports) port.close();
  }
}
