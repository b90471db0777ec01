import { assertEquals, assertNotEquals } from "@std/assert";
import type {
  PlaceableSidecar,
  PlaceableStage,
} from "../../../../../lib/core/cluster/registry/placement.ts";
import {
  PlacementShape,
  shapeKeyOf,
} from "../../../../../lib/core/cluster/registry/placement_shape.ts";

const stages: readonly PlaceableStage[] = [
  { id: "in", stageType: 1, service: "shop", next: ["out"] },
  { id: "out", stageType: 3, service: "archive", next: [] },
];

function sidecar(id: string, ...services: string[]): PlaceableSidecar {
  return {
    id,
    hash: 1,
    endpoint: `http://${id}`,
    localEndpoint: (service) => services.includes(service) ? id : undefined,
  };
}

/** The shape after one sidecar has changed from `was`, or is new. */
function shapeOf(
  sidecars: readonly PlaceableSidecar[],
  changed: string,
  was?: PlaceableSidecar,
): PlacementShape {
  return new PlacementShape(
    stages,
    (service) => sidecars.filter((each) => each.localEndpoint(service, 0)),
    new Map([[changed, was]]),
  );
}

function settled({ settled }: PlacementShape): string[] {
  return Array.from(settled, ({ id }) => id);
}

const whole = sidecar("whole", "shop", "archive");
const store = sidecar("store", "archive");

Deno.test("PlacementShape treats unchanged sidecars that send records to no other pod as settled", () => {
  const source = sidecar("source", "shop");
  const shape = shapeOf([whole, source, store], "store");
  assertEquals(settled(shape), ["whole"]);
  assertEquals(Array.from(shape.starts[0]!, ({ id }) => id), ["source"]);
  assertEquals(shape.changedStages, [1]);
  assertEquals(shape.formerHosts, [[], []]);
});

Deno.test("PlacementShape has no settled sidecars when the first or last one with the source changes", () => {
  assertEquals(settled(shapeOf([store], "other")), ["store"]);
  const source = sidecar("source", "shop");
  assertEquals(settled(shapeOf([whole, store], "whole")), []);
  assertEquals(settled(shapeOf([store], "source", source)), []);
  assertEquals(settled(shapeOf([store, source], "source", source)), []);
});

Deno.test("PlacementShape treats none as settled if the changes are unknown", () => {
  const shape = new PlacementShape(stages, () => [whole], undefined);
  assertEquals(settled(shape), []);
  assertEquals(shape.starts[0]!.size, 1);
});

Deno.test("shapeKeyOf() depends on every field that affects placement", () => {
  const key = shapeKeyOf(stages);
  assertEquals(shapeKeyOf(structuredClone(stages)), key);
  const [first, second] = stages as [PlaceableStage, PlaceableStage];
  for (
    const other of [
      { ...first, id: "other" },
      { ...first, stageType: 2 },
      { ...first, service: "other" },
      { ...first, next: [] },
    ]
  ) {
    assertNotEquals(shapeKeyOf([other, second]), key);
  }
});
