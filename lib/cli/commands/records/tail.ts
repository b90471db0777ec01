/** `tail`: prints a sample of the records that pass a stage, from all routers. */
import { systemClock } from "../../../base/clock.ts";
import {
  Code,
  ConveyorError,
  invalidArgument,
  quote,
} from "../../../base/errors.ts";
import { nearest } from "../../../base/nearest.ts";
import { tailRecordsPerSecondMax } from "../../../core/limits.ts";
import type { Call } from "../../command.ts";
import { integerFlag } from "../../integer_flag.ts";
import { selectingText } from "../../selecting_text.ts";
import { recordLine } from "./record_line.ts";

export async function tail(call: Call): Promise<void> {
  const { flags, session, note, print } = call;
  const lineOf = recordLine(flags);
  const recordsPerSecond = integerFlag(
    flags,
    "sample",
    1,
    tailRecordsPerSecondMax,
  );
  let left = integerFlag(flags, "limit", 1) ?? Infinity;
  const { pipelineId, stageId, path, enabled } = await findStage(call);
  await using client = await session.tails();
  const where = selectingText(flags, "where");
  let hasBegun = false;
  let isWarned = false;
  let skipped = 0n;
  let notedMs = -Infinity;
  for await (
    const news of client.tail({ pipelineId, stageId, recordsPerSecond, where })
  ) {
    if (!hasBegun) {
      note(`Tailing ${path}${enabled ? "" : ", which is disabled"}`);
    }
    hasBegun = true;
    if (news.error) {
      const { sidecarId, nodeId } = news;
      const process = sidecarId ? `sidecar ${sidecarId}` : `router ${nodeId}`;
      note(`Records of ${process} are missing: ${news.error}`);
    }
    if (news.untestedReason && !isWarned) {
      note(`Warning: --where fails on some records: ${news.untestedReason}`);
      isWarned = true;
    }
    for (const { record, wholeBytes } of news.records) {
      const isRead = print("stdout", lineOf(stageId, record!, wholeBytes));
      if (!isRead || --left === 0) return;
    }
    skipped += news.skipped;
    if (skipped === 0n || systemClock.monotonicMs() - notedMs < 1000) continue;
    note(`${skipped} records not shown`);
    skipped = 0n;
    notedMs = systemClock.monotonicMs();
  }
  throw new ConveyorError(
    Code.Unavailable,
    "Cannot tail any longer: the router has stopped",
  );
}

interface FoundStage {
  readonly pipelineId: string;
  readonly stageId: string;
  readonly path: string;
  readonly enabled: boolean;
}

async function findStage(
  { words: [name], session }: Call,
): Promise<FoundStage> {
  await using admin = await session.admin();
  const all = (await admin.listPipelines(true)).flatMap((
    { id: pipelineId, stages, enabled },
  ) =>
    stages.map(({ id }) => ({
      pipelineId,
      stageId: id,
      path: `${pipelineId}/${id}`,
      enabled,
    }))
  );
  const found = all.filter(({ stageId, path }) =>
    stageId === name || path === name
  );
  if (found.length === 1) return found[0]!;
  if (found.length > 1) {
    const [one, other] = found.map(({ path }) => quote(path));
    throw invalidArgument(
      "STAGE",
      `must name its pipeline, as in ${one} or ${other}`,
      name,
    );
  }
  const near = nearest(
    name!,
    all.flatMap(({ stageId, path }) => [stageId, path]),
  );
  throw new ConveyorError(
    Code.NotFound,
    `There is no stage ${quote(name)}${
      near ? `; did you mean ${quote(near)}?` : ""
    }`,
  );
}
