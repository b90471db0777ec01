import { assertEquals } from "@std/assert";
import { outdatesMessages } from "../../../../../lib/connectors/kafka/mirror/migration.ts";

Deno.test("outdatesMessages() spares a topic for an empty column and for a wider type with the same form", () => {
  const added = (value: string | null) =>
    ({ kind: "add column", column: ["c", "text"], value }) as const;
  const wider = (from: string, to: string) =>
    ({
      kind: "retype",
      from: ["c", from],
      to: ["c", to],
      keepsValues: true,
    }) as const;
  const steps = [
    added(null),
    added(""),
    wider("character varying(5)", "text"),
    wider("timestamp(3) without time zone", "timestamp(6) without time zone"),
  ];
  assertEquals(steps.map((step) => outdatesMessages(step, true)), [
    false,
    true,
    false,
    false,
  ]);
  assertEquals(steps.map((step) => outdatesMessages(step, false)), [
    false,
    true,
    false,
    true,
  ]);
});
