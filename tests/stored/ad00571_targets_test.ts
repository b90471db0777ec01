/** This version finishes mirrors of release ad00571 with the pairs that ad00571_mirrors_test.ts leaves out. */
import { testHalfMirror } from "./half_mirror.ts";

await testHalfMirror("ad00571", "mariadb", "sqlite");
for (const target of ["postgres", "clickhouse", "opensearch", "kafka"]) {
  await testHalfMirror("ad00571", "postgres", target);
}
