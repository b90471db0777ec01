/** This version finishes mirrors of the fourth release with the pairs that fourth_mirrors_test.ts leaves out. */
import { fourthRelease } from "../../fixtures/releases/released_source.ts";
import { testHalfMirror } from "./half_mirror.ts";

await testHalfMirror(fourthRelease, "mariadb", "sqlite");
for (const target of ["postgres", "clickhouse", "opensearch", "kafka"]) {
  await testHalfMirror(fourthRelease, "postgres", target);
}
