/** Sinks that write Parquet with the types that a source has announced. */
import { fileSink } from "../../../lib/connectors/file/definition.ts";
import { driver as files } from "../../../lib/connectors/file/sink.ts";
import type { StageContext } from "../../../lib/connectors/shared/contract/contract.ts";
import { messageFormat } from "../../../lib/connectors/shared/formats/message_codec.ts";
import type { ClusterTypes } from "../../fixtures/drivers/cluster_types.ts";
import { openSink, optionsOf } from "../../fixtures/drivers/direct_stage.ts";
import { binaryRowsOf } from "../../fixtures/formats/binary_rows.ts";
import { schemaOf } from "../../fixtures/formats/schema_samples.ts";

export const namesIn = (folder: string) =>
  Array.from(Deno.readDirSync(folder), ({ name }) => `${folder}/${name}`)
    .sort();

/** Removes the only file of a folder. The names of two sinks can have the same millisecond, and no order. */
export async function takeRows(folder: string): Promise<unknown[]> {
  const [path] = namesIn(folder), bytes = Deno.readFileSync(path!);
  Deno.removeSync(path!);
  return (await binaryRowsOf("parquet", bytes)).flat();
}

/** Writes one batch with a new sink, as after a restart. */
export async function write(
  options: object,
  stage: StageContext | undefined,
  payloads: readonly string[],
): Promise<string> {
  const given = optionsOf(fileSink, { format: "parquet", ...options });
  await using sink = await openSink(files, given, stage);
  return `${await sink.write(payloads)}`;
}

export async function announce(
  cluster: ClusterTypes,
  types: object,
): Promise<void> {
  const fields = Object.entries(types).map(([name, type]) => ({ name, type }));
  const text = JSON.stringify({ type: "record", name: "Row", fields });
  const { dataType } = await messageFormat("avro");
  await cluster.stage("in").types.announce(
    dataType!(schemaOf("avro", text), { isFramed: true }),
  );
}
