// Loads the library of Protocol Buffers on demand, since it would delay the start of every node.

let grpcModulePromise: Promise<typeof import("./grpc.ts")> | undefined;

/**
 * Imports the module that serves gRPC. The promise is cached, so later calls do not wait for the
 * module loader.
 */
export function loadGrpc(): Promise<typeof import("./grpc.ts")> {
  return grpcModulePromise ??= import("./grpc.ts");
}
