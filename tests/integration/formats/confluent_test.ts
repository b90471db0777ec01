/**
 * Goal: others read our Avro, Protobuf and JSON Schema exactly, and we read theirs. Method: Confluent's
 * Python client on both sides of a router, with Kafka and Apicurio. It runs only with `-- long`.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { kafkaSink } from "../../../lib/connectors/kafka/definition.ts";
import { driver as mirror } from "../../../lib/connectors/kafka/mirror/sink.ts";
import { schemaTypes } from "../../../lib/connectors/shared/formats/message_codec.ts";
import {
  openSink,
  optionsOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import {
  schemaSamples,
  schemasFolder,
} from "../../fixtures/formats/schema_samples.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { Changes } from "../mirror/changes.ts";
import { messagesOf } from "../mirror/kafka.ts";
import {
  Apicurio,
  apicurioMissing,
  confluentPython,
} from "../../fixtures/servers/apicurio.ts";
import { kafkaMissing, KafkaServer } from "../../fixtures/servers/kafka.ts";

const missing = Deno.args.includes("long")
  ? kafkaMissing ?? apicurioMissing
  : 'it needs the argument "long"';

const line = (id: string, ...stages: object[]): string =>
  JSON.stringify({
    id,
    enabled: true,
    stages: stages.map((connector, n) => ({ id: `s${n}`, connector })),
    edges: stages.slice(1).map((_, n) => `s0 -> s${n + 1}`),
  });

testOrSkip(missing, "Confluent's client and Apicurio", async (t) => {
  await using apicurio = new Apicurio();
  await apicurio.restart();
  await using kafka = await KafkaServer.start();
  await using router = await HostedRouter.start();
  const registry = { url: apicurio.url }, brokers = [kafka.address];
  const peer = async (command: string, ...rest: string[]): Promise<string> => {
    const script = `${import.meta.dirname}/confluent_peer.py`;
    const { success, stdout, stderr } = await new Deno.Command(
      confluentPython,
      {
        args: [
          script,
          command,
          kafka.address,
          apicurio.url,
          schemasFolder,
          ...rest,
        ],
      },
    ).output();
    assert(success, textOf(stderr));
    return textOf(stdout);
  };
  const linesOf = async (file: string, count: number): Promise<string[]> => {
    const read = async () =>
      (await Deno.readTextFile(`${router.folder}/${file}`).catch(() => ""))
        .split("\n").slice(0, -1);
    await until(async () => {
      assertEquals(
        (await router.ctl("letters", "list", "-o", "json")).stdout.match(
          /Cannot.*|does not fit.*/,
        ),
        null,
      );
      return (await read()).length >= count;
    });
    return await read();
  };
  const withMore = (json: string) => json.replace(/}$/, ',"more":2}');
  for (const type of schemaTypes) {
    await kafka.createTopic(`in-${type}`);
    await kafka.createTopic(`out-${type}`);
  }

  await t.step(
    "we read their messages, across a change of schema",
    async () => {
      await peer("write");
      for (const type of schemaTypes) {
        const { payloads } = schemaSamples[type];
        const source = {
          brokers,
          topic: `in-${type}`,
          registry,
          key_schema: {},
        };
        await router.apply(
          line(
            `in-${type}`,
            { kafka: source },
            { file: { path: `${type}.jsonl` } },
          ),
        );
        const found = await linesOf(`${type}.jsonl`, 4);
        const wanted = [...payloads, ...payloads.map(withMore)];
        // Python has its own spaces and escapes.
        const form = (json: string) =>
          type === "json" ? JSON.parse(json) : json;
        assertEquals(found.map(form), wanted.map(form));
      }
    },
  );

  await t.step(
    "they read our messages, across a change of schema",
    async () => {
      const changes = {
        avro: [/\n {2}\]\n\}/, ',{"name":"more","type":"int","default":0}]}'],
        protobuf: ["Order next = 12;", "$& int32 more = 20;"],
        json: ['"id": {', '"more": {"type":"integer"}, $&'],
      } as const;
      Deno.copyFileSync(
        `${schemasFolder}/place.proto`,
        `${router.folder}/place.proto`,
      );
      for (const type of schemaTypes) {
        const { schema: { text }, choice, payloads } = schemaSamples[type];
        const topic = `out-${type}`, [before, after] = changes[type];
        for (const version of [1, 2]) {
          const file = `${router.folder}/${version}${
            choice.file.match(/\.\w+$/)
          }`;
          Deno.writeTextFileSync(
            file,
            version === 1 ? text : text.replace(before, after),
          );
          const path = `${router.folder}/${topic}-${version}.jsonl`;
          const rows = version === 1 ? payloads : payloads.map(withMore);
          Deno.writeTextFileSync(path, `${rows.join("\n")}\n`);
          const sink = {
            ...{ brokers, topic, registry, key: "type" },
            key_schema: { text: '"string"' },
            value_schema: { ...choice, file },
          };
          await router.apply(
            line(
              `${topic}-${version}`,
              { file: { path, record_type: `k${version}` } },
              { kafka: sink },
            ),
          );
          await until(async () =>
            (await messagesOf(kafka, topic)).length === 2 * version
          );
        }
      }
      await peer("read");
    },
  );

  await t.step(
    "apply refuses a schema that the subject's rule forbids",
    async () => {
      await (await fetch(`${apicurio.url}/config/out-avro-key`, {
        method: "PUT",
        headers: { "content-type": "application/json" },
        body: '{"compatibility":"BACKWARD"}',
      })).text();
      const sink = {
        brokers,
        topic: "out-avro",
        registry,
        key_schema: { text: '"int"' },
      };
      const { stderr } = await router.tryApply(
        line("strict", { generate: {} }, { kafka: sink }),
      );
      assertStringIncludes(
        stderr,
        'not compatible with the subject "out-avro-key"',
      );
    },
  );

  await t.step("an id that the registry lacks is a dead letter", async () => {
    await kafka.produce("in-json", ["\0\0\0\x7f\x7f{}"]);
    await until(async () =>
      (await router.ctl("letters", "list")).stdout.includes("schema 32639")
    );
    await router.ctl("letters", "discard", "--all", "--yes");
  });

  await t.step("they read a mirror, with each envelope", async () => {
    for (const envelope of ["none", "debezium"]) {
      const changes = new Changes(envelope);
      const options = {
        brokers,
        mirror: true,
        registry,
        key_schema: {},
        envelope,
      };
      await using sink = await openSink(mirror, optionsOf(kafkaSink, options));
      await sink.write([
        ...changes.start(),
        changes.put({ id: 1, email: "a" }),
      ]);
      const columns = [...changes.table.columns, [
        "net €",
        "numeric(5,2)",
      ]] as const;
      changes.table = { ...changes.table, columns };
      await sink.write([
        changes.announce(),
        changes.put({ id: 2, "net €": -1.5 }),
      ]);
      const rows = (await peer("show", `public.${envelope}`, "2")).trim().split(
        "\n",
      )
        .map((each) => JSON.parse(each)).map((
          [key, value],
        ) => [key, value.after ?? value]);
      assertEquals(rows, [
        [{ id: 1 }, { id: 1, email: "a", big: null }],
        [{ id: 2 }, { id: 2, email: null, big: null, net__: "-1.50" }],
      ]);
    }
  });

  await t.step(
    "fastavro and we read each other's files, with each codec",
    async () => {
      const { choice, payloads } = schemaSamples.avro;
      Deno.mkdirSync(`${router.folder}/in`);
      await peer("write_files", `${router.folder}/in`);
      await router.apply(line(
        "files",
        { file: { path: "in/*" } },
        { file: { path: "files.jsonl" } },
        { file: { folder: "out", format: "avro", value_schema: choice } },
      ));
      assertEquals(
        await linesOf("files.jsonl", 4_000),
        Array(2_000).fill(payloads).flat(),
      );
      await until(async () =>
        (await router.stage("files", "s2"))?.recordsProcessed === 4_000n
      );
      await peer("read_files", `${router.folder}/out`);
    },
  );
});
