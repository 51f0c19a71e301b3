// Loads the `ws` package without its optional addon.
//
// `ws` tries to require `bufferutil`. In a compiled program or under a `node_modules` folder, Deno
// searches all parent folders for it. Those of a compiled program include the shared temporary
// folder, where any user can put code.

// The order of these imports matters: the first one acts before `ws` is evaluated.
import { restoreEnvironment } from "./ws_without_addon.ts";
// @ts-types="./ws.d.ts"
export { type ClientOptions, WebSocket } from "ws";

restoreEnvironment();
