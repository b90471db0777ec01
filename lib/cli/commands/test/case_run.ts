/** Runs one case in a new trial of its pipeline, so that no case sees the variables or keys of another. */
import { messageOf, quote } from "../../../base/errors.ts";
import { readFlags } from "../../arguments/flags.ts";
import { BatchView } from "../../../core/records/batch_view.ts";
import { fieldNamed } from "../../../core/records/field.ts";
import {
  PipelineTrial,
  type TrialEvent,
} from "../../../functions/pipeline_trial.ts";
import { serviceAdvice } from "../../../pipelines/plan/checks/once_checks.ts";
import type { LookupPort, TransformPort } from "../../../core/flow/ports.ts";
import { reachableTwice } from "../../../core/topology/graph.ts";
import { targetsOf } from "../../../core/topology/route.ts";
import type {
  CompiledPipeline,
  CompiledStage,
  LookupStage,
} from "../../../core/topology/types.ts";
import { AddressDirectory } from "../../../router/hosting/addresses/address_directory.ts";
import { Grants } from "../../../router/hosting/stages/grants.ts";
import { configValues } from "../../../router/hosting/stages/secrets.ts";
import type { MessageInit } from "../../../../proto/codec.ts";
import type { Record } from "../../../../proto/messages/common.ts";
import { LookupStatus } from "../../../../proto/messages/lookup.ts";
import { TransformStatus } from "../../../../proto/messages/transform.ts";
import { lookupService, transformService } from "../../../../proto/services.ts";
import { batchCodec } from "../../../../proto/shared_codecs.ts";
import { inputFlags } from "../../declarations/shared_flags.ts";
import { readRecords } from "../records/record_input.ts";
import { sourceReading } from "../records/source_reading.ts";
import type { Case } from "./case_file.ts";
import type { LookupStandIn, TransformStandIn } from "./case_reader.ts";
import { type Actual, differences, matches } from "./comparison.ts";
import { type Mapping, scalarText } from "./values.ts";

const { batchLookup } = lookupService.methods;
const { processBatch } = transformService.methods;

/** Returns the lines that say why the case fails. Empty if it passes. */
export async function runCase(
  given: Case,
  note: (text: string) => void,
): Promise<readonly string[]> {
  try {
    const unstated = new Map<string, string>();
    const grants = new Grants(true);
    await using trial = await PipelineTrial.start(withStandIns(given), {
      standIn: (stage) => standInFor(stage, given, unstated),
      readConfig: (written) => configValues(written, grants),
      addresses: new AddressDirectory({ grants }),
    });
    const events: TrialEvent[] = [];
    for await (const records of inputOf(given, note)) {
      for await (const event of trial.run(given.source, records)) {
        events.push(event);
      }
    }
    if (unstated.size > 0) return [...unstated.values()];
    return diffOf(given, events);
  } catch (error) {
    return messageOf(error).split("\n");
  }
}

/** Undefined for a stage that runs. `unstated` gets a line for each transform that meets a record without an answer. */
function standInFor(
  stage: CompiledStage,
  { lookups, transforms }: Case,
  unstated: Map<string, string>,
): TransformPort | undefined {
  const { id, selector: { address, hosted } } = stage;
  if (stage.kind === "lookup") {
    if (address && !lookups.has(id)) return undefined;
    return lookupPort(stage, lookups.get(id) ?? []);
  }
  if ((address || hosted) && !transforms.has(id)) return undefined;
  return transformPort(transforms.get(id) ?? [], (record) => {
    if (unstated.has(id)) return;
    const lack = transforms.has(id)
      ? 'has no entry whose "when" matches'
      : "needs a service for";
    const text = quote(fieldsOf(record)("text") ?? "");
    const flag = transforms.has(id) ? "" : `, or add ${serviceAdvice(stage)}`;
    unstated.set(
      id,
      `stage ${
        quote(id)
      } ${lack} the record ${text}: state its outputs under "transforms"${flag}`,
    );
  });
}

/** The first stand-in that matches a record answers. An output keeps the parts of its input that it does not state. */
function transformPort(
  standIns: readonly TransformStandIn[],
  noteUnstated: (record: Record) => void,
): TransformPort {
  const answer = (record: Record) => {
    const actual = fieldsOf(record);
    const standIn = standIns.find(({ when }) => matches(when, actual));
    if (!standIn) noteUnstated(record);
    const { outputs = [], error } = standIn ?? {};
    const originalId = record.id;
    if (error !== undefined) {
      const refusal = { errorMessage: error, recordAtFault: true };
      return { originalId, status: TransformStatus.Error, ...refusal };
    }
    return {
      originalId,
      status: outputs.length > 0
        ? TransformStatus.Success
        : TransformStatus.Filtered,
      outputRecords: outputs.map((parts) => ({ ...record, ...parts })),
    };
  };
  return {
    call: (request) => {
      const { records } = processBatch.request.decode(request).inputBatch!;
      const results = records.map(answer);
      return Promise.resolve(processBatch.response.encode({ results }));
    },
  };
}

/** A function has no network, even without a stand-in. A lookup's answer never changes, so its retries do not pause. */
function withStandIns(
  { pipeline, transforms, fetch: standIns }: Case,
): CompiledPipeline {
  const stages = pipeline.stages.map((stage) => {
    if (stage.kind === "lookup") {
      const retry = { ...stage.retry, initialBackoffMs: 1, maxBackoffMs: 1 };
      return { ...stage, retry };
    }
    const { hosted, config: _, ...ofService } = stage.selector;
    // A stand-in answers as a service does.
    if (transforms.has(stage.id)) return { ...stage, selector: ofService };
    if (hosted?.kind !== "function") return stage;
    const selector = { ...stage.selector, hosted: { ...hosted, standIns } };
    return { ...stage, selector };
  });
  return { ...pipeline, stages };
}

/** The first stand-in that matches a record answers. Without one, the lookup finds nothing. */
function lookupPort(
  stage: LookupStage,
  standIns: readonly LookupStandIn[],
): LookupPort {
  const encoder = new TextEncoder();
  const answer = (record: Record) => {
    const errorMessage = keyFault(stage, record);
    if (errorMessage) {
      return {
        originalId: record.id,
        status: LookupStatus.Error,
        errorMessage,
      };
    }
    const actual = fieldsOf(record);
    const { found } = standIns.find(({ when }) => matches(when, actual)) ?? {};
    const data = Object.entries(found ?? {})
      .map(([name, text]) => [name, encoder.encode(text)]);
    return {
      originalId: record.id,
      status: found ? LookupStatus.Found : LookupStatus.NotFound,
      lookupData: Object.fromEntries(data),
    };
  };
  return {
    call: (request) => {
      const results = batchLookup.request.decode(request).records.map(answer);
      return Promise.resolve(batchLookup.response.encode({ results }));
    },
  };
}

/** A lookup in a database fails a record whose key it cannot read. */
function keyFault(
  { selector, lookup }: LookupStage,
  record: Record,
): string | undefined {
  if (!selector.hosted) return undefined;
  const batch = new BatchView(batchCodec.encode({ records: [record] }));
  try {
    for (const name of lookup.keyFields) fieldNamed(name)!(batch, 0);
  } catch (error) {
    return messageOf(error);
  }
}

/** A file is read as its source would read it. */
async function* inputOf(
  { input, source: { selector: { serviceName: sourceId, hosted } } }: Case,
  note: (text: string) => void,
): AsyncGenerator<readonly MessageInit<Record>[]> {
  const reading = hosted?.kind === "connector"
    ? sourceReading(hosted)
    : undefined;
  const chunks = typeof input === "string"
    ? readRecords(input, readFlags(inputFlags, []).flags, reading, note)
    : [input.map((record, at) => ({
      line: at + 1,
      record: {
        ...record,
        recordType: record.recordType || (reading?.recordType ?? ""),
      },
    }))];
  for await (const chunk of chunks) {
    yield chunk.map(({ line, record }) => ({
      ...record,
      id: { sourceId, sequenceNumber: BigInt(line) },
    }));
  }
}

function diffOf(given: Case, events: readonly TrialEvent[]): readonly string[] {
  const { pipeline: { stages, sinks }, source } = given;
  const under = (heading: string, lines: readonly string[]) =>
    lines.length > 0 ? [heading, ...lines] : [];
  // Records that come on several paths have no order.
  const next = stages.map(({ routes }) => targetsOf(routes));
  const joins = new Set(reachableTwice(next, source.index));
  const lines = sinks.flatMap(({ id, index }) => {
    const arrived = events.flatMap((event) =>
      event.kind === "arrived" && event.stage === id
        ? [fieldsOf(event.record)]
        : []
    );
    const expected = given.sinks.get(id) ?? [];
    const diff = differences(expected, arrived, !joins.has(index));
    return under(`sink ${quote(id)} (- expected, + arrived):`, diff);
  });
  const letters = events.flatMap((event) =>
    event.kind === "failed"
      ? [fieldsOf(event.record, { stage: event.stage, reason: event.reason })]
      : []
  );
  const diff = differences(given.deadLetters, letters, false);
  lines.push(...under("dead letters (- expected, + made):", diff));
  return lines;
}

function fieldsOf(record: Record, more: Mapping = {}): Actual {
  const batch = new BatchView(batchCodec.encode({ records: [record] }));
  return (name) => {
    try {
      const value = more[name] ?? fieldNamed(name)?.(batch, 0);
      return name.startsWith("json") ? value : scalarText(value) ?? value;
    } catch {
      // The payload is not JSON, or not text.
      return undefined;
    }
  };
}
