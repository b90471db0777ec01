import { assert } from "@std/assert";
import { seededRandom } from "../../../fixtures/seeded_random.ts";
import { layoutOf } from "../../../../lib/router/dashboard/graph_layout.ts";
import type { Position } from "../../../../lib/router/dashboard/types.ts";
import { testSeeds } from "../../../fixtures/test_seed.ts";

/** Half of the thickest line. */
const margin = 7;

Deno.test("layoutOf() lets no line cross the text of a condition, in either direction", async () => {
  for (const seed of testSeeds(30)) {
    const random = seededRandom(seed);
    const ids = Array.from({ length: 3 + seed % 5 }, (_, n) => `${n}`);
    const edges = ids.flatMap((to, n) =>
      ids.slice(0, n).filter((from) => from === "0" || random() < 0.25)
        .map((from) => ({ from, to, isConditional: random() < 0.5 }))
    );
    const { lines, width, height } =
      (await layoutOf(ids, edges, seed % 2 === 0))!;
    const drawn = lines.flatMap(({ points }) => alongCurve(points));
    for (const [at, { isConditional }] of edges.entries()) {
      if (!isConditional) continue;
      const box = lines[at]!.condition!;
      const right = box.x + box.width, bottom = box.y + box.height;
      const isNear = ({ x, y }: Position): boolean =>
        Math.hypot(
          Math.max(box.x - x, 0, x - right),
          Math.max(box.y - y, 0, y - bottom),
        ) < margin;
      assert(
        right <= width && bottom <= height,
        `seed ${seed}: text ${at} is outside`,
      );
      assert(!drawn.some(isNear), `seed ${seed}: a line crosses text ${at}`);
    }
  }
});

/** Points of the line that the page draws. */
function alongCurve(points: readonly Position[]): Position[] {
  const between = (a: Position, b: Position, share: number): Position => ({
    x: a.x + (b.x - a.x) * share,
    y: a.y + (b.y - a.y) * share,
  });
  return points.flatMap((point, at) => {
    const start = between(points[at - 1] ?? point, point, 0.5);
    const end = between(point, points[at + 1] ?? point, 0.5);
    return Array.from(
      { length: 50 },
      (_, n) =>
        between(
          between(start, point, n / 50),
          between(point, end, n / 50),
          n / 50,
        ),
    );
  });
}
