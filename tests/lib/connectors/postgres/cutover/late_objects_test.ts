import { assertEquals } from "@std/assert";
import {
  lateKey,
  withLateObjects,
} from "../../../../../lib/connectors/postgres/cutover/late_objects.ts";
import { objectsOf, table } from "./schema/dumps.ts";

Deno.test("withLateObjects() holds keys and triggers back, unless they cannot act", () => {
  const objects = objectsOf(
    table("t", ["id integer"]),
    table("u", ["id integer"]),
    {
      kind: "FK CONSTRAINT",
      tag: "t k",
      create:
        "ALTER TABLE ONLY public.t ADD CONSTRAINT k FOREIGN KEY (id) REFERENCES public.u(id);",
      needs: [0, 1],
    },
    { kind: "TRIGGER", tag: "t g", create: "CREATE TRIGGER g ON public.t;" },
  );
  const late = (isReplica: boolean, ...copied: string[]) =>
    withLateObjects(objects, new Set(copied), isReplica)
      .flatMap(({ kind, isLate }) => isLate ? kind : []);
  assertEquals(late(true, "table public.t"), []);
  assertEquals(late(true, "table public.u"), ["FK CONSTRAINT"]);
  assertEquals(late(false), ["FK CONSTRAINT", "TRIGGER"]);
});

Deno.test("lateKey() gives a partitioned table its key after its partitions", () => {
  const { statements, undo, validation } = lateKey("", {
    table: "t",
    name: "k",
    definition: "FOREIGN KEY (id) REFERENCES u",
    leaves: ["p"],
  });
  assertEquals(
    [...statements, ...undo!, ...validation!],
    [
      "ALTER TABLE p ADD CONSTRAINT k FOREIGN KEY (id) REFERENCES u NOT VALID",
      "ALTER TABLE p DROP CONSTRAINT k",
      "ALTER TABLE IF EXISTS p VALIDATE CONSTRAINT k",
      "ALTER TABLE IF EXISTS t ADD CONSTRAINT k FOREIGN KEY (id) REFERENCES u",
    ],
  );
});
