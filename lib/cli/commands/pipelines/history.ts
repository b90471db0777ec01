/** `history` and `rollback`: who changed a pipeline, and the way back to an earlier version. */
import { invalidArgument } from "../../../base/errors.ts";
import { changeText } from "../../../core/cluster/state/history.ts";
import { schema } from "../../../../proto/schema.ts";
import { writeTimestamp } from "../../../../proto/time_text.ts";
import { writeForm } from "../../../../clients/forms/write_form.ts";
import type { Call } from "../../command.ts";
import { pipelineType } from "../../../pipelines/files/pipeline_file.ts";
import { render } from "../../render.ts";
import { changeOptions } from "./pipelines.ts";

const lineType = schema.lookupType("conveyor.history.HistoryLine");

export function history(call: Call): Promise<void> {
  return call.words[1] === undefined ? list(call) : printVersion(call);
}

async function list({ session, words: [id], show }: Call): Promise<void> {
  await using history = await session.history();
  const changes = await history.changes(id!);
  show({
    forms: changes.map((change) => writeForm(lineType, change, true)),
    table: () => [
      ["VERSION", "TIME", "BY", "CHANGE"],
      ...changes.map((change) => [
        `${change.version}`,
        writeTimestamp({ seconds: change.time!.seconds, nanos: 0 }),
        change.author,
        changeText(change),
      ]),
    ],
  });
}

async function printVersion(
  { session, words, flags, print }: Call,
): Promise<void> {
  const version = versionOf(words[1]);
  await using history = await session.history();
  const { config } = await history.version(words[0]!, version);
  const output = flags.text("output") === "json" ? "json" : "yaml";
  const forms = writeForm(pipelineType, config!);
  print("stdout", render(output, { forms, table: () => [] }));
}

export async function rollback(call: Call): Promise<void> {
  const id = call.words[0]!;
  const version = versionOf(call.words[1]);
  await using history = await call.session.history();
  const earlier = await history.version(id, version);
  const now = await history.restore(id, earlier, changeOptions(call));
  const { id: earlierId } = earlier.config!;
  const renamed = earlierId === id
    ? ""
    : `, with its earlier id "${earlierId}"`;
  call.say(
    `pipeline "${id}" rolled back to version ${earlier.version}, as version ${now}${renamed}${
      earlier.config!.enabled ? "" : ", and is disabled"
    }`,
  );
}

function versionOf(word: string | undefined): bigint {
  if (word === undefined) return 0n;
  if (/^[1-9]\d{0,14}$/.test(word)) return BigInt(word);
  throw invalidArgument("VERSION", 'must be a number from "history"', word);
}
