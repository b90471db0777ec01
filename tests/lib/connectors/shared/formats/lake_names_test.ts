import { assertEquals } from "@std/assert";
import { isLeftover } from "../../../../../lib/connectors/shared/formats/lake_names.ts";

const uuid = "0b1c2d3e-4f50-4a6b-8c7d-9e0f1a2b3c4d";

Deno.test("isLeftover() knows the names of tools, and no name of a user", () => {
  const ofTools = `_SUCCESS ._SUCCESS.crc .part-0.parquet.crc _temporary
    _committed_123 _committed_vacuum45 _started_123 _metadata _common_metadata
    _spark_metadata y=1_$folder$ a.csv._COPYING_ .part-0-1.inprogress.${uuid}
    _part-0-1.in-progress _part-0-1.pending .hive-staging_hive_2026 _tmp.000000_0
    .spark-staging-${uuid} __magic_job-1 _impala_insert_staging _delta_log .hoodie
    .hoodie_partition_metadata ${uuid}.csv.metadata 00000-4-${uuid}-00001-deletes.parquet`;
  const ofUsers =
    `_notes.csv _metadata.csv _temporary.csv _started_jobs.csv a.crc
    _tmp.csv SUCCESS metadata v1.metadata.json orders-deletes.parquet 000000_0`;
  assertEquals(ofTools.split(/\s+/).filter((name) => !isLeftover(name)), []);
  assertEquals(ofUsers.split(/\s+/).filter((name) => isLeftover(name)), []);
});
