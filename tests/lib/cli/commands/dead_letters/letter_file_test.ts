import { assert, assertRejects } from "@std/assert";
import { saveLetters } from "../../../../../lib/cli/commands/dead_letters/letter_file.ts";
import { ConveyorError } from "../../../../../lib/base/errors.ts";

Deno.test("saveLetters leaves no partial file if it fails", async () => {
  const failing = {
    [Symbol.asyncIterator]: () => ({
      next: () => Promise.reject(new Error("No space left on device")),
    }),
  };
  const { message } = await assertRejects(
    () => saveLetters("p", failing),
    ConveyorError,
    "No space left on device",
  );
  const [, path] = /"(.*?)"/.exec(message)!;
  assert(path!.includes("p-refused-"));
  await assertRejects(() => Deno.stat(path!), Deno.errors.NotFound);
});
