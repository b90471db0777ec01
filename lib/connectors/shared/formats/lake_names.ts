// Pure: no I/O, no clock, no randomness.
/**
 * The names that Spark, Hadoop, Hive, Flink and their kin put beside the data. Those tools skip each name
 * that begins with `_`. A source skips only the names below, because users have files such as `_notes.csv`.
 */

const uuid = "[\\da-f]{8}(-[\\da-f]{4}){3}-[\\da-f]{12}";

/** The changed rows of Hudi, and the deleted rows of Iceberg. */
const changes = new RegExp(`^(${
  [
    "\\..*_\\d+\\.log\\.\\d+_[\\d-]+",
    `\\d{5}-\\d+-${uuid}(-\\d+)*-deletes\\.(parquet|avro|orc|puffin)`,
  ].join("|")
})$`);

/** What Excel and LibreOffice put beside a file while it is open. */
export const lockFile = /^(~\$.+|\.~lock\..+#)$/;

const leftover = new RegExp(`^(${
  [
    // The markers and checksums of a job.
    "_(SUCCESS|FAILURE|metadata|common_metadata|spark_metadata)",
    "_(started|committed)_(vacuum)?\\d*",
    "\\..*\\.crc|_SUCCESS\\.crc|.*_\\$folder\\$",
    `${uuid}\\.(csv|txt)\\.metadata`,
    // The folders of a job that runs or has failed.
    "_temporary(-.+)?|__magic(_job-.+)?|_+impala_insert_staging",
    "_(task_)?tmp\\.(-ext-)?\\d[\\d_]*|\\.(hive|spark)-staging.*|\\.staging[_-].*",
    // Files in progress.
    ".*\\._COPYING_|\\..*\\.inprogress(\\..+)?",
    "_.*\\.(in-progress|pending|valid-length)|_.*_tmp_" + uuid,
    // The logs and the deletes of Delta Lake, Hudi and Iceberg.
    `_delta_log|_change_data|_symlink_format_manifest|deletion_vector_${uuid}\\.bin`,
    "\\.hoodie(_partition_metadata.*)?",
    changes.source,
    lockFile.source,
  ].join("|")
})$`);

const ofIceberg = new RegExp(`^(${
  [
    `(v\\d+|\\d{5,}-${uuid})(\\.gz)?\\.metadata\\.json(\\.gz)?|version-hint\\.text`,
    `snap-\\d+-\\d+-${uuid}\\.avro|${uuid}-m\\d+\\.avro|.*${uuid}\\.stats`,
  ].join("|")
})$`);

/** True for a file or a folder without rows of the data set. `folder` is the name of its parent. */
export function isLeftover(name: string, folder = ""): boolean {
  return leftover.test(name) || folder === "metadata" && ofIceberg.test(name);
}

/** True for a leftover that changes or deletes rows of other files. */
export function listsChanges(name: string): boolean {
  return changes.test(name);
}

/** The folders in which a table keeps its log. */
export const logFolders = ["_delta_log", ".hoodie", "metadata"] as const;

/** The kind of table that has this leftover, or a log with this name in it. */
export function tableKindOf(name: string, folder = ""): string | undefined {
  if ([name, folder].includes("_delta_log")) return "Delta Lake";
  if ([name, folder].includes(".hoodie")) return "Hudi";
  return folder === "metadata" && ofIceberg.test(name) ? "Iceberg" : undefined;
}
