/**
 * The parts of the configuration for embedded nodes and `raftkv serve`. These names may change in any
 * release. `../internal.ts` would load gRPC, and so delay the start of every program.
 *
 * @module
 */

export { fieldOf, SettingReader } from "./config_sources.ts";
export { isWildcardAddress, urlOfAddress } from "./listen_address.ts";
export { ROOT_TOKEN_SETTING } from "./root_token.ts";
export { parseSize } from "./size_units.ts";
