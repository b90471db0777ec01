/** The levels of the settings of earlier releases. The newest release has its own file. */
import { testSettingLevels } from "../update/setting_levels.ts";

await testSettingLevels("25c9b68", 2, "lib/connector/hosted");
await testSettingLevels("d4ace07", 3, "lib/connector/host");
await testSettingLevels("ad00571", 4, "lib/connector");
await testSettingLevels("7948727", 5, "lib/connector");
await testSettingLevels("4a8bf918", 6, "lib/builtin");
await testSettingLevels("a257a774", 7, "lib/builtin");
await testSettingLevels("e73374b7", 8, "lib/builtin");
await testSettingLevels("dbc4ea43", 9, "lib/builtin");
