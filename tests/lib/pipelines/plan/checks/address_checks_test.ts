import { assert } from "@std/assert";
import { generated, planFrom } from "../../../../fixtures/flow/plans.ts";

Deno.test("a wrong address is refused with its field, and without its secret", () => {
  for (
    const [address, expected] of [
      ['url: "clean:50051"', 'url must be "http://host:port"'],
      ['url: "http://clean:50051/v1"', "nothing after the port"],
      [
        'url: "http://me:s3cret@clean"',
        'url must have no user or password: use "token"',
      ],
      ['url: "http://clean", token: s3cret', "token must have ${env:NAME}"],
      [
        'url: "https://clean", tls: { cert: a, key: s3cret }',
        "tls.key must have ${env:NAME}",
      ],
      [
        'url: "https://clean", tls: { cert: a }',
        'tls must have both "cert" and "key"',
      ],
      ['url: "http://clean", tls: {}', "use https://"],
      [
        'url: "http://clean", partitions: 2',
        "partitions must be set only on a source",
      ],
    ] as const
  ) {
    const { faults } = planFrom({ in: generated, out: `sink: { ${address} }` });
    const text = faults.map(({ field, description }) =>
      `${field} ${description}`
    ).join();
    assert(text.includes(expected) && !text.includes("s3cret"), text);
  }
});
