import { assertEquals } from "@std/assert";
import {
  clusterKinds,
  meaningOfKey,
  prefixesOfDisks,
  sourceKinds,
} from "../../../../../lib/core/net/access/checkpoint_kinds.ts";

Deno.test("meaningOfKey() knows each stored key, with its source", () => {
  const { start, rewinds, trail, cursor } = sourceKinds;
  for (
    const [key, kind, source] of [
      ["conveyor/gaps/ab/cd/3/", clusterKinds.notes],
      ["conveyor/gaps/ab/cd/copy/", clusterKinds.notes],
      ["conveyor/shares/ab/3/", clusterKinds.holders],
      ["conveyor/letters/2", clusterKinds.letters],
      ["conveyor/spares/lot", clusterKinds.spares],
      ["conveyor/files/2/ab", clusterKinds.files],
      ["conveyor/eras/ab", clusterKinds.eras],
      ["conveyor/restored", clusterKinds.restore],
      ["conveyor-turns/ab", clusterKinds.turns],
      ["shop/in/3/start/", start, "shop/in"],
      ["shop/1/rewind/", rewinds, "shop/1"],
      ["events/0/passed/", trail, "events"],
      ["shop/in/3/", cursor, "shop/in"],
      ["shop/rewind/3/", cursor, "shop/rewind"],
      ["shop/3", cursor, "shop/3"],
      ["conveyor/files", cursor, "conveyor/files"],
    ]
  ) assertEquals(meaningOfKey(key), { kind, ...source && { source } }, key);
});

Deno.test("a restore keeps what the routers' disks have", () => {
  assertEquals(prefixesOfDisks, [
    "conveyor/letters/",
    "conveyor/spares/",
    "conveyor/files/",
    "conveyor/eras/",
  ]);
});
