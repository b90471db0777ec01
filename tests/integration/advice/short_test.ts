/** One story of `deno task kills advice`, with a table that has a key. */
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { postgresMissing } from "../../fixtures/servers/postgres.ts";
import { startPostgres } from "../replace/postgres.ts";
import { Story } from "./story.ts";

testOrSkip(postgresMissing, "followed advice gives a right table", async () => {
  await using target = await startPostgres();
  const setting = { kind: "exports", target, appends: false } as const;
  await using story = new Story(3, target, setting);
  await story.play().catch((cause) => {
    throw new Error(`${cause}\n${story.diary.join("\n")}`, { cause });
  });
});
