/** Runs one case in a new trial of its pipeline, so that no case sees the variables or keys of another. */
import { messageOf, quote } from "../../base/errors.ts";
import { readFlags } from "../../cli/flags.ts";
import { BatchView } from "../../data/batch_view.ts";
import { fieldNamed } from "../../data/field.ts";
import {
  PipelineTrial,
  type TrialEvent,
} from "../../function/pipeline_trial.ts";
import type { LookupPort } from "../../records/flow/ports.ts";
import { reachableTwice } from "../../records/pipeline/graph.ts";
import { targetsOf } from "../../records/pipeline/route.ts";
import type {
  CompiledPipeline,
  LookupStage,
} from "../../records/pipeline/types.ts";
import { AddressDirectory } from "../../hosting/addresses/address_directory.ts";
import { Grants } from "../../hosting/stages/grants.ts";
import type { MessageInit } from "../../../proto/codec.ts";
import type { Record } from "../../../proto/messages/common.ts";
import { LookupStatus } from "../../../proto/messages/lookup.ts";
import { lookupService } from "../../../proto/services.ts";
import { batchCodec } from "../../../proto/shared_codecs.ts";
import { inputFlags } from "../commands/shared_flags.ts";
import { readRecords } from "../records/record_input.ts";
import { sourceReading } from "../records/source_reading.ts";
import type { Case } from "./case_file.ts";
import type { LookupStandIn } from "./case_reader.ts";
import { type Actual, differences, matches } from "./comparison.ts";
import { type Mapping, scalarText } from "./values.ts";

const { batchLookup } = lookupService.methods;

/** Returns the lines that say why the case fails. Empty if it passes. */
export async function runCase(
  given: Case,
  note: (text: string) => void,
): Promise<readonly string[]> {
  try {
    await using trial = await PipelineTrial.start(withStandIns(given), {
      standIn: (stage) =>
        stage.kind === "lookup" &&
          (!stage.selector.address || given.lookups.has(stage.id))
          ? lookupPort(stage, given.lookups.get(stage.id) ?? [])
          : undefined,
      addresses: new AddressDirectory({ grants: new Grants(true) }),
    });
    for (const id of trial.skippedStages) {
      note(`Stage "${id}" needs a service, so records pass it unchanged`);
    }
    const events: TrialEvent[] = [];
    for await (const records of inputOf(given, note)) {
      for await (const event of trial.run(given.source, records)) {
        events.push(event);
      }
    }
    return diffOf(given, events);
  } catch (error) {
    return messageOf(error).split("\n");
  }
}

/** A function has no network, even without a stand-in. A lookup's answer never changes, so its retries do not pause. */
function withStandIns({ pipeline, fetch: standIns }: Case): CompiledPipeline {
  const stages = pipeline.stages.map((stage) => {
    if (stage.kind === "lookup") {
      const retry = { ...stage.retry, initialBackoffMs: 1, maxBackoffMs: 1 };
      return { ...stage, retry };
    }
    const { hosted } = stage.selector;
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
