/**
 * Compares the place that a sink writes with the place that a source reads, by their options alone.
 * Only the server knows the subjects of a NATS stream, so that source has its own check.
 */
import { basename, dirname, resolve } from "node:path";
import { extensionOf } from "../../formats/format.ts";
import {
  fileSink,
  fileSource,
  sinkFolder,
  sinkFormat,
} from "../builtin/file/definition.ts";
import { httpSink, httpSource } from "../builtin/http/definition.ts";
import {
  kafkaSink,
  kafkaSource,
  type SinkOptions as KafkaSink,
  type SourceOptions as KafkaSource,
} from "../builtin/kafka/definition.ts";
import { readsTopic } from "../builtin/kafka/topic_names.ts";
import { otlpSink, otlpSource } from "../builtin/otlp/definition.ts";
import {
  postgresSink,
  postgresSource,
} from "../builtin/postgres/definition.ts";
import { matcherOf } from "../builtin/postgres/table_patterns.ts";
import {
  redisPort,
  redisSink,
  redisSource,
} from "../builtin/redis/definition.ts";
import { bucketUrl, s3Sink, s3Source } from "../builtin/s3/definition.ts";
import type { Spec } from "../definition.ts";
import { fileCompression } from "../files/format_options.ts";
import { hostOf } from "../option.ts";

/** Returns the options of a stage if it has this connector. */
export type OptionsAs = <Options>(spec: Spec<Options>) => Options | undefined;

export interface Loop {
  readonly wayOut: string;
  /** False if the options cannot show that each record comes back. */
  readonly isCertain: boolean;
}

export function loopOf(source: OptionsAs, sink: OptionsAs): Loop | undefined {
  const pair = <Read, Written>(
    read: Spec<Read>,
    written: Spec<Written>,
    compare: (read: Read, written: Written) => Loop | false | undefined,
  ): Loop | undefined => {
    const from = source(read), to = sink(written);
    return from && to && compare(from, to) || undefined;
  };
  return pair(
    s3Source,
    s3Sink,
    (from, to) =>
      placeOf(bucketUrl(from)) === placeOf(bucketUrl(to)) &&
      to.prefix.startsWith(from.prefix) &&
      extensionOf(to.format, fileCompression(to)).endsWith(from.suffix) &&
      certain(
        `give the source a "prefix" that "${to.prefix}" does not begin with`,
      ),
  ) ??
    pair(
      fileSource,
      fileSink,
      (from, to) =>
        resolve(dirname(from.path)) === resolve(sinkFolder(to)) &&
        matches(
          basename(from.path),
          to.path
            ? basename(to.path)
            : `0${extensionOf(sinkFormat(to), fileCompression(to))}`,
        ) &&
        {
          wayOut: `write to a place that "${from.path}" does not match`,
          // Otherwise the records come back only at the next start.
          isCertain: from.follow,
        },
    ) ??
    pair(
      redisSource,
      redisSink,
      (from, to) =>
        placeOf(from.url, redisPort) === placeOf(to.url, redisPort) &&
        from.stream === to.stream && certain(another("stream", to.stream)),
    ) ??
    pair(
      kafkaSource,
      kafkaSink,
      (from, to) => shareHost(from.brokers, to.brokers) && kafkaLoop(from, to),
    ) ??
    pair(postgresSource, postgresSink, (from, to) => {
      // A mirror asks the servers. A name without a schema is usually in "public".
      const name = ["public", ...to.table.replaceAll('"', "").split(".")];
      return !to.mirror && placeOf(from.url, 5432) === placeOf(to.url, 5432) &&
        matcherOf(from.tables)(...name) && !matcherOf(from.exclude)(...name) &&
        likely(another("table", to.table));
    }) ??
    pair(httpSource, httpSink, (from, to) =>
      listensAt(from.listen, to.url) &&
      (from.path ?? new URL(to.url).pathname) === new URL(to.url).pathname &&
      certain(another("listen", from.listen))) ??
    pair(otlpSource, otlpSink, (from, to) =>
      listensAt(from.listen, to.url) &&
      certain(another("listen", from.listen)));
}

/** A template is tried with its placeholders as text, which only a `*` matches. */
function kafkaLoop(from: KafkaSource, to: KafkaSink): Loop | false {
  const ownTopic = to.topic === "{{metadata.kafka.topic}}";
  if (!ownTopic && !readsTopic(from, to.topic)) return false;
  return {
    wayOut: from.topics && !ownTopic
      ? `add the topics of the sink to "exclude"`
      : another("topic", to.topic),
    isCertain: ownTopic || !to.topic.includes("{{"),
  };
}

function certain(wayOut: string): Loop {
  return { wayOut, isCertain: true };
}

function likely(wayOut: string): Loop {
  return { wayOut, isCertain: false };
}

function another(option: string, value: string): string {
  return `choose another "${option}" than "${value}"`;
}

/** `*` in the pattern stands for any text. */
function matches(pattern: string, name: string): boolean {
  const parts = pattern.split("*");
  let at = 0;
  for (const part of parts) {
    at = name.indexOf(part, at);
    if (at < 0) return false;
    at += part.length;
  }
  return parts.length === 1
    ? pattern === name
    : name.startsWith(parts[0]!) && name.endsWith(parts.at(-1)!);
}

function plainHost(address: string): string {
  return address.toLowerCase().replace(/^(localhost|\[::1\]):/, "127.0.0.1:");
}

function shareHost(
  some: readonly string[],
  others: readonly string[],
): boolean {
  return some.some((one) => others.map(plainHost).includes(plainHost(one)));
}

/** The server and the path of a URL, without its login. A reference to a secret stands for itself. */
function placeOf(url: string, port?: number): string {
  const bare = url.replace(/(?<=:\/\/).*@/, "");
  if (!URL.canParse(bare)) return bare;
  return plainHost(hostOf(bare, port)) +
    new URL(bare).pathname.replace(/^\/0?$/, "");
}

function listensAt(listen: string, url: string): boolean {
  const local = listen.replace(/^(0\.0\.0\.0|\[::\]):/, "127.0.0.1:");
  return URL.canParse(url) && plainHost(local) === plainHost(hostOf(url));
}
