/**
 * The parts of the configuration that embedded nodes and `raftkv serve` read before they load the
 * server.
 *
 * @module
 */

export {
  fieldOf,
  type ProgramSettings,
  settingNamesOf,
  SettingReader,
  withoutUrlPassword,
} from "./config_sources.ts";
export { parseSize } from "./size_units.ts";
