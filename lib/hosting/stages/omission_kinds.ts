/** The words of the problem `data_left_out`. PIPELINE and STAGE stand for their ids. */
import type { Omission } from "../../base/problem.ts";

interface OmissionKind {
  readonly text: string;
  readonly nextStep: string;
  /** True if only the connector ends the problem. A source that waits for its sink cannot repeat a note. */
  readonly lasts?: true;
}

export const omissionKinds: Readonly<Record<Omission["kind"], OmissionKind>> = {
  compressed_file: {
    lasts: true,
    text: "The source skips a compressed file, whose lines it has not read",
    nextStep:
      'Replace the file by its unpacked form, under a name that matches "path". If you do not need its lines, name it in "exclude"',
  },
  expired_messages: {
    text:
      "The broker may delete new messages at once, because their time is too old",
    nextStep: 'Set "timestamp: now" on the sink',
  },
  lost_buffer: {
    text:
      "The server of the buffer has lost its latest messages, which were acked",
    nextStep:
      "Check the disk of that server, and send the records of that time again",
  },
  new_query_columns: {
    text:
      "The query has new columns, which the earlier rows lack at the target",
    nextStep:
      'To send all rows again, run "conveyor offsets reset PIPELINE/STAGE --to earliest --yes"',
  },
  protobuf_field: {
    text: "Records lack a field, because the Protobuf schema does not have it",
    nextStep: "Give the source a schema that has the field",
  },
  repeated_name: {
    text: "Messages repeat a name, and only its last value arrives",
    nextStep: "Let the producer give each header or field its own name",
  },
  replaced_target: {
    text: "A target of the mirror was replaced, and may lack changes",
    nextStep: 'Run "conveyor verify PIPELINE --repair"',
  },
  shared_group: {
    text:
      "The source has skipped the messages that another source of its group has read",
    nextStep:
      'If both need all messages, give each its own "group", and run "conveyor offsets reset PIPELINE/STAGE --to earliest --yes"',
  },
  trimmed_entries: {
    text: "The sink deletes entries before a consumer group has read them",
    nextStep: 'Raise "max_length", or delete the group if nobody uses it',
  },
  unread_sheets: {
    text:
      "The source reads only one sheet of a workbook that has several with data",
    nextStep:
      'Set "sheet" to the name of one, or to "*" for all. Then put the workbook there again, under another name',
  },
  vanished_column: {
    text:
      "A column has vanished from the table, so the values of its field are not stored",
    nextStep:
      'Add the column again, or rename the field in a function. If you do not need the values, set "unknown_fields: ignore"',
  },
};
