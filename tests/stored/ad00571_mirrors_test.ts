/**
 * This version finishes mirrors that release ad00571 has begun, from both databases and into both
 * kinds of target. ad00571_targets_test.ts has the other servers.
 */
import { testHalfMirror } from "./half_mirror.ts";

await testHalfMirror("ad00571", "postgres", "sqlite");
await testHalfMirror("ad00571", "mysql", "postgres");
