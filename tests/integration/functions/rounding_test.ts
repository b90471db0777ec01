/** Goal: a rounding takes effect, and other digits stay. Method: the real sandboxes. */
import { assertEquals } from "@std/assert";
import { hosted, resultsOf } from "../../fixtures/drivers/function_calls.ts";

const noisy = "19.989999999999998", long = "19.990000000000000001";
const nines = "9.9999999999999999999", wei = "1.000000000000000001";
const fixed = "Number(j.p.toFixed(2))", cents = "Math.round(j.p * 100) / 100";

/** The payload, the JSON that a function makes of it, and the result. */
const situations: readonly (readonly [string, string, string])[] = [
  ...[fixed, cents, "+j.p.toPrecision(4)"].flatMap((rounded) =>
    [
      [`{"p":${noisy}}`, `{ p: ${rounded} }`, '{"p":19.99}'],
      [`{"p":${noisy}}`, rounded, "19.99"],
      [`{"p":${noisy}}`, `(j.p = ${rounded}, j)`, '{"p":19.99}'],
      [
        `{"p":${noisy},"q":0.10000000000000001,"cents":1999}`,
        `{ ...j, p: ${rounded} }`,
        '{"p":19.99,"q":0.10000000000000001,"cents":1999}',
      ],
      [
        `{"p":${noisy},"q":${noisy}}`,
        `(j.p = ${rounded}, j)`,
        `{"p":19.99,"q":${noisy}}`,
      ],
      [`{"p":${noisy}}`, `(j.r = ${rounded}, j)`, `{"p":${noisy},"r":19.99}`],
      [`{"p":${noisy}}`, `{ ...j, r: ${rounded} }`, `{"p":${noisy},"r":19.99}`],
      [
        `{"p":${noisy}}`,
        `{ ...j, p: ${rounded}, r: ${rounded} }`,
        '{"p":19.99,"r":19.99}',
      ],
      ...[[noisy, noisy], [noisy, "19.99"], [long, long]].map(([p, q]) =>
        [
          `{"p":${p},"q":${q}}`,
          `{ ...j, p: ${rounded} }`,
          `{"p":19.99,"q":${q}}`,
        ] as const
      ),
      [`{"p":${nines}}`, `{ ...j, p: ${rounded} }`, '{"p":10}'],
    ] as const
  ),
  [`{"p":${long}}`, `{ ...j, p: ${fixed} }`, '{"p":19.99}'],
  [`{"p":${long}}`, `{ ...j, p: ${cents} }`, '{"p":19.99}'],
  ['{"p":5.0}', "{ p: Math.round(j.p) }", '{"p":5}'],
  ['{"p":1.10}', "{ p: +j.p.toFixed(1) }", '{"p":1.1}'],
  ['{"p":0.10000000000000001}', "[Math.floor(j.p * 20) / 20]", "[0.1]"],
  [
    `[{"p":${noisy}},{"p":${noisy}}]`,
    `j.map((j) => ({ ...j, p: ${fixed} }))`,
    '[{"p":19.99},{"p":19.99}]',
  ],
  [`[${noisy},${noisy}]`, "j.map((p) => +p.toFixed(2))", "[19.99,19.99]"],
  [
    `{"p":${noisy}}`,
    `{ p: ${fixed}, label: j.p.toFixed(2) }`,
    '{"p":19.99,"label":"19.99"}',
  ],
  // No rounding removes a digit of these numbers.
  [`{"p":${noisy}}`, "{ cost: j.p }", `{"cost":${noisy}}`],
  [`{"p":${noisy}}`, "{ ...j, big: j.p > 5 }", `{"p":${noisy},"big":true}`],
  ['{"p":1.10}', `{ p: ${fixed} }`, '{"p":1.10}'],
  [
    `{"p":${long}}`,
    "{ ...j, label: `$${j.p.toFixed(2)}` }",
    `{"p":${long},"label":"$19.99"}`,
  ],
  [
    `{"p":${noisy}}`,
    "{ ...j, cents: Math.round(j.p * 100) }",
    `{"p":${noisy},"cents":1999}`,
  ],
  [
    `{"p":${wei},"gas":100}`,
    "{ ...j, gas: Math.round(j.gas) }",
    `{"p":${wei},"gas":100}`,
  ],
  [
    `{"p":${long}}`,
    "{ amount: j.p, cents: Math.round(j.p * 100) }",
    `{"amount":${long},"cents":1999}`,
  ],
  [
    `{"p":${wei}}`,
    "{ ...j, big: Math.floor(j.p) > 3 }",
    `{"p":${wei},"big":false}`,
  ],
  [
    '{"p":0.500000000000000001,"n":5}',
    "{ ...j, n: Math.floor(j.n) }",
    '{"p":0.500000000000000001,"n":5}',
  ],
  ['{"p":10.00,"n":10}', "(Math.floor(j.n), { ...j })", '{"p":10.00,"n":10}'],
  ['{"p":1.10}', "(Math.floor(11), { ...j })", '{"p":1.10}'],
  [`{"p":${long}}`, `(${fixed}, j)`, `{"p":${long}}`],
  [
    `{"p":${wei}}`,
    "(Math.floor(100), (1).toFixed(), { ...j })",
    `{"p":${wei}}`,
  ],
  [
    '{"p":0.100000000000000001}',
    "(Math.floor(1), { ...j })",
    '{"p":0.100000000000000001}',
  ],
  [
    `{"p":${noisy}}`,
    `(Object.freeze(j), ${fixed}, [j])`,
    `[{"p":${noisy}}]`,
  ],
];

const code = `const changes = [${
  situations.map(([, change]) => `(j) => (${change})`)
}];
let next = 0;
export default ({ json }) => ({ json: changes[next++](json) });`;

const network = { hosts: ["127.0.0.1:1"], concurrency: 1, rate: 0 };

for (const settings of [{}, { network }]) {
  const kind = "network" in settings ? "a function with hosts" : "a function";
  Deno.test(`a number that ${kind} rounds loses its digits, and others keep theirs`, async () => {
    await using it = hosted(code, settings);
    const results = await resultsOf(it, situations.map(([given]) => given));
    for (const [i, [given, change, result]] of situations.entries()) {
      assertEquals(results[i], result, `${change} of ${given}`);
    }
  });
}

Deno.test("a rounding for one record leaves the digits of a concurrent one", async () => {
  await using it = hosted(
    `export default async ({ json }) => {
      await new Promise((resolve) => setTimeout(resolve));
      return { json: { ...json, label: json.p.toFixed(2) } };
    }`,
    { network: { ...network, concurrency: 3 } },
  );
  assertEquals(
    await resultsOf(it, Array(7).fill(`{"p":${noisy}}`)),
    Array(7).fill(`{"p":${noisy},"label":"19.99"}`),
  );
});
