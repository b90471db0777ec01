/** The commands for the checkpoints of services: list, show and delete. */
import { type Form, writeForm } from "../../../../clients/forms/write_form.ts";
import type { CheckpointClient } from "../../../../clients/checkpoint_client.ts";
import type { GetCheckpointResponse } from "../../../../proto/messages/checkpoint.ts";
import { schema } from "../../../../proto/schema.ts";
import { decodeUtf8 } from "../../../../proto/utf8.ts";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import {
  meaningOfKey,
  sourceKinds,
} from "../../../core/net/access/checkpoint_kinds.ts";
import type { Call } from "../../command.ts";
import { type Column, printable, rowsOf } from "../../output.ts";

const summaryType = schema.lookupType("conveyor.checkpoint.CheckpointSummary");
const wholeType = schema.lookupType(
  "conveyor.checkpoint.GetCheckpointResponse",
);

const columns: readonly Column[] = [
  ["SERVICE", "service_id"],
  ["CHECKPOINT", "checkpoint_id"],
  ["BYTES", "data_bytes"],
  ["SAVED", "created_at"],
];

export async function checkpoints(call: Call): Promise<void> {
  const { session, show, words: [serviceId] } = call;
  await using client = await session.checkpoints();
  if (serviceId !== undefined) {
    return showOne(call, serviceId, await required(client, serviceId));
  }
  const all = await Array.fromAsync(client.listCheckpoints());
  const forms = all.map((each) => writeForm(summaryType, each, true));
  show({ forms, table: () => rowsOf(columns, forms) });
}

/** `data` is in Base64. If it is text, the form also has `data_text`. */
function showOne(
  { show }: Call,
  serviceId: string,
  saved: GetCheckpointResponse,
): void {
  const { data } = saved;
  const text = decodeUtf8(data, 0, data.length);
  const { found: _, ...fields } = writeForm(wholeType, saved, true) as Record<
    string,
    Form
  >;
  const form = {
    service_id: serviceId,
    ...fields,
    data_bytes: data.length,
    ...text !== undefined && { data_text: text },
  };
  const content = text === undefined
    ? `Base64: ${fields.data}`
    : printable(text);
  show({
    forms: form,
    table: () => rowsOf(columns, [form]),
    below: ["", content],
  });
}

export async function remove(
  { session, say, flags, words }: Call,
): Promise<void> {
  const serviceId = words[0]!;
  await using client = await session.checkpoints();
  if (!flags.isSet("yes")) {
    const { checkpointId, data } = await required(client, serviceId);
    if (checkpointId !== sourceKinds.cursor.id) {
      throw unconfirmed(
        serviceId,
        `the service would lose its state of ${data.length} bytes for good`,
      );
    }
    // The router deletes only the cursor of a stage. For another one, a confirmation would be in vain.
    if (meaningOfKey(serviceId).source?.includes("/")) {
      throw unconfirmed(
        serviceId,
        "the source would lose its cursors for good",
      );
    }
  }
  if (!await client.deleteCheckpoint(serviceId)) throw noCheckpoint(serviceId);
  say(`checkpoint of ${quote(serviceId)} deleted`);
}

function unconfirmed(serviceId: string, loss: string): ConveyorError {
  const description = `${loss}; confirm with --yes`;
  return new ConveyorError(
    Code.InvalidArgument,
    `Cannot delete the checkpoint ${quote(serviceId)}: ${description}`,
    { details: [{ field: "--yes", description }] },
  );
}

async function required(
  client: CheckpointClient,
  serviceId: string,
): Promise<GetCheckpointResponse> {
  const saved = await client.checkpoint(serviceId);
  if (saved === undefined) throw noCheckpoint(serviceId);
  return saved;
}

function noCheckpoint(serviceId: string): ConveyorError {
  return new ConveyorError(
    Code.NotFound,
    `Service ${
      quote(serviceId)
    } has no checkpoint; "conveyor checkpoints" lists all`,
  );
}
