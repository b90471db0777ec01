/** `peek`: prints the first records of a source, and the types that a load would give their fields. Only Deno can import this file. */
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { unreadableType } from "../../../base/unreadable_type.ts";
import { peekRecordsMax } from "../../../connectors/shared/limits.ts";
import { decodeUtf8 } from "../../../../proto/utf8.ts";
import { catalogRowsMax } from "../../../../clients/limits.ts";
import type { Call } from "../../command.ts";
import { HiddenSecrets } from "../copy/hidden_secrets.ts";
import { surroundings } from "../copy/surroundings.ts";
import { integerFlag } from "../../integer_flag.ts";
import { rowsOf } from "../../output.ts";
import { peekedSource } from "./peeked_source.ts";
import { Sample } from "./sample.ts";
import { firstTables } from "./set_tables.ts";

/** Characters of a record that `peek` shows without `-o`. The rest is cut. */
const peekLineCharsMax = 1_000;

export async function peek(call: Call): Promise<void> {
  const { flags, session, say, show, note, fail } = call;
  const limit = integerFlag(flags, "limit", 0, peekRecordsMax) ?? 5;
  const around = await surroundings(call.words),
    secrets = new HiddenSecrets(around.variables);
  const { connector, lists, isFolder } = await peekedSource(
    call,
    around,
    secrets,
  );
  const { timeoutMs } = session.patient;
  const look = { timeoutMs: timeoutMs!, variables: secrets.added };
  const sample = await Sample.of(
    connector,
    look,
    note,
    lists ? catalogRowsMax : peekRecordsMax,
    lists,
  );
  if (lists) {
    const tables = sample.rows<{ table: string; columns: number | string[] }>()
      .map(({ table, columns }) => ({
        table,
        columns: Array.isArray(columns) ? columns.length : columns,
      }));
    const table = () =>
      rowsOf([["TABLE", "table"], ["COLUMNS", "columns"]], tables);
    return show({ forms: { tables }, table });
  }
  const { readable = [], unreadable = [] } = Object.groupBy(
    sample.records,
    ({ recordType }) =>
      recordType === unreadableType ? "unreadable" : "readable",
  );
  const { fields } = sample;
  // A record stays text, so that no number is rounded.
  const records = readable.slice(0, limit).map(({ payload }) =>
    decodeUtf8(payload, 0, payload.length) ?? `base64:${payload.toBase64()}`
  );
  const isTable = (flags.text("output") ?? "table") === "table";
  if (isTable && records.length > 0) say(`${records.map(lineOf).join("\n")}\n`);
  const read = sample.records.length;
  show({
    forms: { read, records, fields },
    table: () =>
      fields.length > 0
        ? rowsOf([["FIELD", "field"], ["TYPE", "type"]], fields)
        : [],
  });
  if (read === 0) note("The source has no records");
  if (sample.isFull && fields.length > 0) {
    note(
      `These are the types of the first ${read} records. Later ones can widen them`,
    );
  }
  const tables = isFolder
    ? await firstTables({
      name: connector.name,
      options: { ...JSON.parse(connector.options), tables: ["*"] },
    }, look)
    : [];
  if (new Set(tables.map(({ columns }) => `${columns}`)).size > 1) {
    const names = tables.map(({ table }) => quote(table)).join(", ");
    note(
      `The folder has tables such as ${names}. --tables '*' lists all, and --table NAME shows one`,
    );
  }
  if (unreadable.length === 0) return;
  fail(
    new ConveyorError(
      Code.Aborted,
      `A load would refuse ${unreadable.length} of ${read} records. The first: ${
        unreadable[0]!.metadata.error
      }`,
    ),
  );
}

function lineOf(text: string): string {
  const line = text.slice(0, peekLineCharsMax).replace(/\s*\n\s*/g, " ");
  return text.length > peekLineCharsMax ? `${line}…` : line;
}
