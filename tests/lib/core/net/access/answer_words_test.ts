import { assertEquals } from "@std/assert";
import {
  messageWithoutWords,
  problemsWithoutWords,
  wordFilterAt,
} from "../../../../../lib/core/net/access/answer_words.ts";
import { unknownFields } from "../../../../../proto/codec.ts";
import { schema } from "../../../../../proto/schema.ts";
import {
  adminService,
  registryService,
} from "../../../../../proto/services.ts";
import { servedPaths } from "../../../../fixtures/net/role_tokens.ts";

const note = "only an operator sees the whole error";

Deno.test("wordFilterAt() leaves the answers to pushes as bytes", () => {
  const pushes = servedPaths().filter((path) => /\/Push/.test(path));
  assertEquals(pushes.filter(wordFilterAt), []);
});

Deno.test("messageWithoutWords() hides texts, bytes and maps without a class, and unknown fields", () => {
  const shown = (name: string, message: object) =>
    messageWithoutWords(schema.lookupType(`conveyor.${name}`), message);
  const bytes = new Uint8Array([1]);
  assertEquals(
    shown("sidecar.PassCallResponse", {
      answer: bytes,
      error: { code: 2, message: "ada", trailers: { ada: "bo" } },
      [unknownFields]: [bytes],
    }),
    {
      answer: new Uint8Array(),
      error: { code: 2, message: note, trailers: {} },
    },
  );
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
