/** A record of a reset for some sinks takes only the ways to them. */
import { assertEquals } from "@std/assert";
import { leadsAstray } from "../../../../../lib/core/flow/stages/chosen_sinks.ts";

Deno.test("only the stages before a chosen sink take its record", () => {
  const fixed = (id, ...targets) => ({
    id,
    routes: { kind: "fixed", targets },
  });
  const stages = [
    fixed("in", 1, 3),
    fixed("tax", 2),
    fixed("store"),
    fixed("alert"),
  ];
  const rewound = [undefined, { sinks: ["store"] }, { sinks: ["gone"] }, {}];
  const context = {
    tracker: { rewoundOf: (slot) => rewound[slot] },
    replays: new Map([[4, { onlySinks: ["alert"] }]]),
  };
  const takers = (slot) =>
    [1, 2, 3].filter((at) => !leadsAstray(context, { stages }, at)(slot));
  assertEquals([0, 1, 2, 3, 4].map(takers), [
    [1, 2, 3],
    [1, 2],
    [],
    [1, 2, 3],
    [3],
  ]);
});
