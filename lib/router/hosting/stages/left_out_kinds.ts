/** The words of the problem `data_left_out`. PIPELINE and STAGE stand for their ids. */
import type { LeftOutData } from "../../../base/problem.ts";

interface LeftOutKind {
  readonly text: string;
  readonly nextStep: string;
  /**
   * What ends the problem, besides an edit of the pipeline:
   *
   * - `repair`: only a note that no more data is left out.
   * - `driver`: also the end of the driver, because the next driver looks again.
   * - `progress`: records that pass with all their data.
   * - `time`: a past event has no repair that the router could see.
   */
  readonly endsWith: "repair" | "driver" | "progress" | "time";
}

export const leftOutKinds: Readonly<Record<LeftOutData["kind"], LeftOutKind>> =
  {
    lost_buffer: {
      endsWith: "time",
      text:
        "The server of the buffer has lost its latest messages, which were acked",
      nextStep:
        "Check the disk of that server, and send the records of that time again",
    },
    // No driver notes this kind, but a cluster can have stored it.
    new_query_columns: {
      endsWith: "repair",
      text:
        "The query has new columns, which the earlier rows lack at the target",
      nextStep:
        'To send all rows again, run "conveyor offsets reset PIPELINE/STAGE --to earliest --yes". If you do not need these values, disable and enable the pipeline',
    },
    // No driver notes this kind, but a cluster can have stored it.
    protobuf_field: {
      endsWith: "progress",
      text:
        "Records lack a field, because the Protobuf schema that their producer names does not have it",
      nextStep:
        'Let the producer register its whole schema, or name the schema that you want in "value_schema" or "key_schema"',
    },
    replaced_target: {
      endsWith: "repair",
      text: "A target of the mirror was replaced, and may lack changes",
      nextStep: 'Run "conveyor verify PIPELINE --repair"',
    },
    shared_group: {
      endsWith: "time",
      text:
        "The source has skipped the messages that another source of its group has read",
      nextStep:
        'If both need all messages, give each its own "group", and run "conveyor offsets reset PIPELINE/STAGE --to earliest --yes"',
    },
    trimmed_entries: {
      endsWith: "progress",
      text: "The sink deletes entries before a consumer group has read them",
      nextStep: 'Raise "max_length", or delete the group if nobody uses it',
    },
    unpublished_tables: {
      endsWith: "driver",
      text:
        'The source reads no changes of some tables that belong to "tables"',
      nextStep:
        'Mend each table as the log says, usually with a primary key. If you do not need its changes, name it in "exclude"',
    },
    // No driver notes this kind, but a cluster can have stored it.
    vanished_column: {
      endsWith: "progress",
      text:
        "A column has vanished from the table, so earlier values of its field were not stored",
      nextStep:
        'Add the column again, or rename the field in a function. If you do not need the values, set "unknown_fields: ignore"',
    },
  };
