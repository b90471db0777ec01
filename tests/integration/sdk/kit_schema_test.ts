/** Goal: a schema keeps bad records from a function, and changes only what it says. Method: Zod, the kit and a router. */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { z } from "zod";
import {
  ConveyorError,
  type FunctionRecord,
  serveLookup,
  serveSink,
  serveTransform,
} from "@conveyor/grpc/connector";
import { onWarning } from "../../../lib/base/log.ts";
import { kitLine, local } from "../../fixtures/routers/kit_line.ts";

const order = z.object({ total: z.number() });
const options = { ...local, schema: order.refine(() => Promise.resolve(true)) };
type Order = FunctionRecord<z.infer<typeof order>>;
type See = (record: Order) => Order;

const services = {
  transform: async (see: See) => ({
    transform: await serveTransform(see, options),
  }),
  transformBatch: async (see: See) => ({
    transform: await serveTransform({
      transformBatch: (all) => Promise.resolve(all.map(see)),
    }, options),
  }),
  write: async (see: See) => ({ sink: await serveSink(see, options) }),
  writeBatch: async (see: See) => ({
    sink: await serveSink(
      { writeBatch: (all) => all.map(see).length },
      options,
    ),
  }),
  lookup: async (see: See) => ({
    lookup: await serveLookup(
      (record) => ({ text: see(record).text }),
      options,
    ),
  }),
};

for (const [name, serve] of Object.entries(services)) {
  Deno.test(`${name}: many records in a row fail the schema, and become dead letters with the field`, async () => {
    const seen: number[] = [];
    await using line = await kitLine(
      await serve((record) => {
        seen.push(record.json.total);
        return record;
      }),
    );
    const good = ['{"total":1}', '{"total":2}'] as const;
    await line.push(good[0], ...Array(60).fill('{"total":"x"}'), "{", good[1]);
    const notice = '{"op":"notice","table":"t","before":null,"after":null}';
    await line.source.push([{
      text: notice,
      metadata: { "conveyor.notice": "{}" },
    }]);
    assertEquals(seen, [1, 2]);
    if (!name.startsWith("write")) assertEquals(line.stored, [...good, notice]);
    const letters = await line.letters();
    const count = (text: string) =>
      letters.filter((each) => each.includes(text)).length;
    assertEquals(
      [letters.length, count('"json.total"'), count("not JSON")],
      [61, 60, 1],
    );
  });
}

Deno.test("a transform sends the output of its schema, with the digits that it got", async () => {
  const warnings: string[] = [];
  using stack = new DisposableStack();
  stack.defer(onWarning((text) => warnings.push(text)));
  const schema = z.object({
    prices: z.array(z.number()),
    count: z.coerce.number().default(1),
    card: z.string().transform(() => "****").optional(),
  });
  await using line = await kitLine({
    transform: await serveTransform((record) => {
      // @ts-expect-error: The schema types `json`.
      record.json.absent;
      const { count, prices } = record.json;
      return count === 7 ? { json: { prices } } : record;
    }, { ...local, schema }),
  });
  const prices =
    '"prices":[19.90,0.10000000000000000001,0.10000000000000000002]';
  const changes = [
    [`{ "count": 2.0, ${prices} }`, `{ "count": 2.0, ${prices} }`],
    [`{${prices}}`, `{${prices},"count":1}`],
    [`{${prices},"count":"7"}`, `{${prices}}`],
    [
      `{${prices},"count":3,"card":"4111"}`,
      `{${prices},"count":3,"card":"****"}`,
    ],
  ] as const;
  await line.push(...changes.map(([given]) => given));
  assertEquals([line.stored, warnings], [changes.map(([, sent]) => sent), []]);

  await line.push(...Array(2).fill('{"prices":[],"note":"x"}'));
  assertEquals(line.stored.at(-1), '{"prices":[],"count":1}');
  assertEquals(warnings.length, 1);
  assertMatch(warnings[0]!, /removes a field/);

  await line.push('{"prices":[],"count":9007199254740993}');
  assertMatch(
    (await line.letters()).join(),
    /"json.count": a number cannot hold/,
  );
});

Deno.test("z.looseObject keeps unknown fields, as the warning says", async () => {
  const schema = z.looseObject({ total: z.number() });
  await using line = await kitLine({
    transform: await serveTransform(
      (record) => ({
        ...record,
        json: { ...record.json, tax: record.json.total / 5 },
      }),
      { ...local, schema },
    ),
  });
  await line.push('{"total":10.00,"id":9007199254740993}');
  assertEquals(line.stored, ['{"total":10.00,"id":9007199254740993,"tax":2}']);
});

Deno.test("a sink gets outputs that are no JSON", async () => {
  const years: number[] = [];
  await using line = await kitLine({
    sink: await serveSink(({ json }) => years.push(json.getUTCFullYear()), {
      ...local,
      schema: z.coerce.date(),
    }),
  });
  await line.push('"2031-05-01"');
  assertEquals(years, [2031]);
});

Deno.test("a value that is no Standard Schema is refused", async () => {
  const schema = { type: "object" } as never;
  await assertRejects(
    () => serveSink(() => {}, { ...local, schema }),
    ConveyorError,
    '"schema": must be a Standard Schema',
  );
});
