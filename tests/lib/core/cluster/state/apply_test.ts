import { assertEquals } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { applyCommand } from "../../../../../lib/core/cluster/state/apply.ts";
import { commandLevel } from "../../../../../lib/core/cluster/state/command_levels.ts";
import { Tables } from "../../../../../lib/core/cluster/state/tables.ts";
import { schema } from "../../../../../proto/schema.ts";

const at = { index: 1, atMs: 0, level: commandLevel };

Deno.test("applyCommand() refuses malformed commands", () => {
  for (const bytes of [new Uint8Array(0), new Uint8Array([0xff])]) {
    const outcome = applyCommand(new Tables(), bytes, at);
    if (outcome.kind !== "refused") throw new Error("it was carried out");
    assertEquals(outcome.refusal.code, Code.Unimplemented);
    assertEquals(outcome.refusal.field, "command");
  }
});

Deno.test("applyCommand() has an outcome for every kind of command, even if it is empty", () => {
  const { fields } = schema.lookupType("conveyor.state.Command");
  for (const { id, name } of fields) {
    const tag = id < 16 ? [id << 3 | 2] : [id << 3 & 0x7f | 0x82, id >>> 4];
    const bytes = new Uint8Array([...tag, 0]);
    const outcome = applyCommand(new Tables(), bytes, at);
    assertEquals(
      outcome.kind === "done" || outcome.refusal.code !== Code.Unimplemented,
      true,
      name,
    );
  }
});
