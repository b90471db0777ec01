/** The levels of the settings of earlier releases. The newest release has its own file. */
import {
  eighthRelease,
  fifthRelease,
  fourthRelease,
  ninthRelease,
  secondRelease,
  seventhRelease,
  sixthRelease,
  thirdRelease,
} from "../fixtures/releases/released_source.ts";
import { testSettingLevels } from "./setting_levels.ts";

await testSettingLevels(secondRelease, 2, "lib/connector/hosted");
await testSettingLevels(thirdRelease, 3, "lib/connector/host");
await testSettingLevels(fourthRelease, 4, "lib/connector");
await testSettingLevels(fifthRelease, 5, "lib/connector");
await testSettingLevels(sixthRelease, 6, "lib/builtin");
await testSettingLevels(seventhRelease, 7, "lib/builtin");
await testSettingLevels(eighthRelease, 8, "lib/builtin");
await testSettingLevels(ninthRelease, 9, "lib/builtin");
