// Loads the library of Protocol Buffers on demand, since it would delay the start of every node.

let loading: Promise<typeof import("./grpc.ts")> | undefined;

/** Returns the module that serves gRPC. Once a call has resolved, no later one waits for the runtime. */
export function loadGrpc(): Promise<typeof import("./grpc.ts")> {
  return loading ??= import("./grpc.ts");
}
