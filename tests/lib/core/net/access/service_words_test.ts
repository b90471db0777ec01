import { assertEquals } from "@std/assert";
import {
  problemsWithoutWords,
  troubleWithoutWords,
  wordFilterAt,
} from "../../../../../lib/core/net/access/service_words.ts";
import {
  adminService,
  registryService,
} from "../../../../../proto/services.ts";

const note = "only an operator sees the whole error";

Deno.test("troubleWithoutWords() keeps the sidecar, the code and the known phrases", () => {
  const expected = {
    "": "",
    INVALID_ARGUMENT: "INVALID_ARGUMENT",
    "UNKNOWN: ada\nINTERNAL: bo": `UNKNOWN (${note})`,
    'sidecar a: UNAVAILABLE: table "ada" is locked':
      `sidecar a: UNAVAILABLE, is locked (${note})`,
    'UNAVAILABLE: no healthy instance of service "mail" is there':
      `UNAVAILABLE, no healthy instance of service "mail" (${note})`,
    "for ada: no": note,
  };
  for (const [trouble, shown] of Object.entries(expected)) {
    assertEquals(troubleWithoutWords(trouble), shown);
  }
});

Deno.test("problemsWithoutWords() hides errors, also without a code, and keeps counts", () => {
  const { open, ended } = problemsWithoutWords({
    open: [
      { kind: "dead_letters", detail: "5 on router 1" },
      { kind: "dead_letters", detail: "ada", code: "INTERNAL" },
      { kind: "stage_waiting", detail: "ada" },
    ],
    ended: [{ text: 'It cannot work (INTERNAL, group "ada", timeout)' }],
  });
  assertEquals(open.map(({ detail }) => detail), [
    "5 on router 1",
    `INTERNAL (${note})`,
    note,
  ]);
  assertEquals(ended[0].text, "It cannot work (INTERNAL, timeout)");
});

Deno.test("wordFilterAt() hides the health messages of a service", () => {
  const { path, response } = registryService.methods.listServices;
  const health = { message: "ada", components: { db: { message: "bo" } } };
  const bytes = wordFilterAt(path)!(
    response.encode({ services: [{ health }] }),
  );
  const shown = response.decode(bytes).services[0].health;
  assertEquals([shown.message, shown.components.db.message], [note, note]);
});

Deno.test("wordFilterAt() hides why a mirror's target has refused a row", () => {
  const { path, response } = adminService.methods.getPipeline;
  const tables = ["", "its turn", 'a fix: the row {"id":"ada"} violates check']
    .map((waitsFor) => ({ waitsFor }));
  const bytes = wordFilterAt(path)!(
    response.encode({ status: { mirrors: { in: { tables } } } }),
  );
  const shown = response.decode(bytes).status.mirrors.in.tables;
  assertEquals(shown.map(({ waitsFor }) => waitsFor), [
    "",
    "its turn",
    `violates check (${note})`,
  ]);
});
