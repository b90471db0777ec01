/** Goal: after the changelog's step, a pipeline reads the files that it had in the folder `buffers` of a data directory. */
import { assertMatch } from "@std/assert";
import { on } from "../../fixtures/routers/chains.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { Shop } from "../../connectors/disk/shop.ts";

Deno.test("a user's files move out of the folder of the buffers", async () => {
  await using shop = await new Shop().start();
  await using router = await EmbeddedRouter.start();
  const data = `${router.folder}/data`;
  const reading = (folder: string) =>
    shop.file(null, on("file", { path: `${data}/${folder}/*.jsonl` }));
  await Deno.mkdir(`${data}/buffers`);
  await Deno.writeTextFile(`${data}/buffers/a.jsonl`, `${++shop.sent}\n`);
  assertMatch(
    (await router.tryApply(reading("buffers"))).stderr,
    /may not use/,
  );
  await Deno.rename(`${data}/buffers`, `${data}/mine`);
  await router.apply(reading("mine"));
  await shop.delivered();
});
