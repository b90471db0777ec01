/** This version finishes copies that the fifth release has begun, from both databases and into both kinds of target. */
import { fifthRelease } from "../../fixtures/releases/released_source.ts";
import { testHalfMirror } from "./half_mirror.ts";

await testHalfMirror(fifthRelease, "postgres", "sqlite", { isGrouped: true });
await testHalfMirror(fifthRelease, "mysql", "postgres", { isGrouped: true });
