/** The drivers of `kafka` on the mock cluster, with the topic "t" or the table "t". */
import {
  kafkaSink,
  kafkaSource,
} from "../../../../lib/connectors/kafka/definition.ts";
import { driver as mirror } from "../../../../lib/connectors/kafka/mirror/sink.ts";
import { driver as sink } from "../../../../lib/connectors/kafka/sink.ts";
import { driver as source } from "../../../../lib/connectors/kafka/source.ts";
import { Changes } from "../../../integration/mirror/changes.ts";
import {
  openSink,
  optionsOf,
  stageOf,
} from "../../../fixtures/drivers/direct_stage.ts";
import { openReader } from "../../../fixtures/drivers/open_reader.ts";
import type { MockKafka } from "../../../fixtures/mocks/kafka/cluster.ts";
import type { MockLog } from "../../../fixtures/mocks/kafka/log.ts";

export function sourceOn({ brokers }: MockKafka, given = {}) {
  return openReader(
    source,
    optionsOf(kafkaSource, { brokers, topic: "t", ...given }),
  );
}

export function checkSourceOn({ brokers }: MockKafka, given = {}) {
  return source.check!(
    optionsOf(kafkaSource, { brokers, topic: "t", ...given }),
    stageOf(),
  );
}

export function sinkOn({ brokers }: MockKafka, given = {}) {
  return openSink(
    sink,
    optionsOf(kafkaSink, { brokers, topic: "t", ...given }),
  );
}

export function mirrorOn({ brokers }: MockKafka) {
  return openSink(
    mirror,
    optionsOf(kafkaSink, { brokers, mirror: true, topic: "{{table}}" }),
  );
}

/** The copy of a table with these ids, and the maker of its later changes. */
export function copyOf(ids: readonly number[], big = "") {
  const changes = new Changes("t");
  const copy = [
    ...changes.start(),
    ...ids.map((id) => changes.copied({ id, big })),
    changes.end(),
  ];
  return { changes, copy };
}

export function idsIn({ values }: MockLog): number[] {
  return values.map((value) => JSON.parse(value).id);
}
