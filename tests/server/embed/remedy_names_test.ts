// The remedies of `raftkv health` and the dashboard serve embedded nodes, too.

import { assertEquals } from "@std/assert";
import { describeFlagEnvAndOption } from "@raftkv/core/api/setting-names";
import { NODE_SETTINGS, variableOf } from "@raftkv/server";
import { optionNameOfSetting } from "../../../server/embed/option_names.ts";

/** The settings that remedies name. */
const NAMED = /^(?:advertise|backup-dir|backup-keep|cluster-version-max|quota-bytes|tls-mode)$/;

Deno.test("a remedy names a setting as the command line, the environment and an embedded node do", () => {
  const settings = NODE_SETTINGS.filter(({ name }) => NAMED.test(name));
  assertEquals(settings.length, 6);
  for (const setting of settings) {
    const { name } = setting;
    assertEquals(
      describeFlagEnvAndOption(`--${name}`),
      `--${name} (${variableOf(name)}, or the option ${optionNameOfSetting(setting)})`,
    );
  }
});
