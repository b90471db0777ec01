/**
 * This version finishes mirrors that the fourth release has begun, from both databases and into both
 * kinds of target. fourth_targets_test.ts has the other servers.
 */
import { fourthRelease } from "../../fixtures/releases/released_source.ts";
import { testHalfMirror } from "./half_mirror.ts";

await testHalfMirror(fourthRelease, "postgres", "sqlite");
await testHalfMirror(fourthRelease, "mysql", "postgres");
