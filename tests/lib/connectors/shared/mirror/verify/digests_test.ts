import { assertEquals } from "@std/assert";
import type {
  DigestInspector,
  InspectedTable,
} from "../../../../../../lib/connectors/shared/contract/inspection.ts";
import { digestBuckets } from "../../../../../../lib/connectors/shared/mirror/limits.ts";
import { narrowByDigests } from "../../../../../../lib/connectors/shared/mirror/verify/digests.ts";

const ids = Array.from({ length: 20_000 }, (_, id) => id);
/** With such keys, the memory holds a quarter of the rows of both sides. */
const keyOf = (id: number): string => `${id}`.padEnd(700);

function server(
  order: readonly number[],
  digestOf = (_id: number): number => 1,
  rowsMax = Infinity,
): DigestInspector {
  return {
    digests({ after = "0", rows, buckets }) {
      if (rows > rowsMax) return Promise.resolve("late");
      const end = Number(after) + rows, page = order.slice(Number(after), end);
      const listed = new Set(buckets);
      return Promise.resolve({
        sums: page.map((id) => [id % digestBuckets, 1, `${digestOf(id)}`]),
        rows: page.filter((id) => listed.has(id % digestBuckets))
          .map((id) => JSON.stringify([`${digestOf(id)}`, keyOf(id)])),
        next: page.length === rows ? `${end}` : undefined,
      });
    },
  };
}

/** The ids of the source's rows that have no match in `target`. */
async function unmatched(
  target: DigestInspector,
): Promise<number[] | undefined> {
  const steps = narrowByDigests(
    { source: server(ids), target },
    {} as InspectedTable,
  );
  for (;;) {
    const { done, value } = await steps.next();
    if (done) return value?.keys.source.map(Number).sort((a, b) => a - b);
  }
}

Deno.test("narrowByDigests() takes rounds if the servers sort differently and all buckets differ", async () => {
  const target = server(ids.toReversed(), (id) => id < digestBuckets ? 2 : 1);
  assertEquals(await unmatched(target), ids.slice(0, digestBuckets));
});

Deno.test("narrowByDigests() asks for smaller pages after a timeout", async () => {
  assertEquals(await unmatched(server(ids.slice(1), undefined, 2_000)), [0]);
});

Deno.test("narrowByDigests() gives up if too many rows differ, or no page passes", async () => {
  assertEquals(await unmatched(server(ids, () => 2)), undefined);
  assertEquals(await unmatched(server(ids, undefined, 0)), undefined);
  assertEquals(
    await unmatched({ digests: () => Promise.resolve(undefined) }),
    undefined,
  );
});
