/** This version finishes copies that release 7948727 has begun, from both databases and into both kinds of target. */
import { testHalfMirror } from "./half_mirror.ts";

await testHalfMirror("7948727", "postgres", "sqlite", { isGrouped: true });
await testHalfMirror("7948727", "mysql", "postgres", { isGrouped: true });
