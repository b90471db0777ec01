/** The situations for a sink that puts fields into the columns of a table. */
import { assertEquals, assertMatch } from "@std/assert";
import { bytesOf, textOf } from "../../fixtures/drivers/direct_stage.ts";
import { integerValues, none, resultsAt } from "./spellings.ts";
import type { TableTarget } from "./subject.ts";
import type { Trial } from "./trial.ts";

type Situation = (trial: Trial, table: TableTarget) => Promise<void>;

const out = { batch: { linger: "20ms" } };

export const tableSituations = {
  /** A field finds its column in any case, unless a second field could be meant. */
  async "case of fields"(trial, { options, read }): Promise<void> {
    await trial.apply(options, out);
    await push(trial, '{"N":1,"Price":1.25}', '{"n":2,"Price":1,"PRICE":2}');
    assertEquals(await read(), ["1 1.25"]);
    const [letter] = await trial.takeDeadLetters();
    assertMatch(letter!.errorMessage, /"Price" has no column/);
  },

  async "unknown fields"(trial, { options, read }): Promise<void> {
    for (const [n, rule] of ["ignore", "dead_letter", undefined].entries()) {
      await trial.apply({ ...options, unknown_fields: rule }, out);
      await push(trial, `{"n":${n},"colour":"red"}`, `{"n":${n},"price":1.25}`);
    }
    assertEquals((await read()).toSorted(), [
      "0 1.25",
      "0 null",
      "1 1.25",
      "2 1.25",
    ]);
    const letters = await trial.takeDeadLetters();
    assertEquals(letters.length, 2);
    for (const { errorMessage } of letters) {
      assertMatch(errorMessage, /"colour" has no column/);
    }
  },

  async "path that no record has"(trial, { options }): Promise<void> {
    const columns = { n: "json.n", price: "json.prise" };
    await trial.apply({ ...options, columns }, out);
    await push(trial, '{"n":1,"price":1}', '{"n":2,"price":1}');
    await assertWarned(trial, "empty_column", 2, /No record has had.*price/);
  },

  async "rounded values"(trial, { options, read }): Promise<void> {
    await trial.apply(options, out);
    await push(trial, '{"n":1,"price":1.250}', '{"n":2,"price":1.251}');
    assertEquals(await read(), ["1 1.25", "2 1.25"]);
    await assertWarned(trial, "rounded", 1, /less precision.*price/);
  },

  /** A value arrives with its meaning, or becomes a dead letter. */
  async spellings(trial, { options, read }): Promise<void> {
    await trial.apply(options, out);
    await push(trial, ...integerValues.map(([json]) => `{"n":${json}}`));
    const stored = (await read()).map((row) => row.replace(/ null$/, ""));
    const refused = (await trial.takeDeadLetters()).map(() => none);
    assertEquals(
      [...stored, ...refused].sort(),
      resultsAt(trial.connector, integerValues).sort(),
    );
  },

  /** The columns take the new row of a change, so a delete would be a row without values. */
  async "delete"(trial, { options, read }): Promise<void> {
    const columns = { n: "json.after.n", price: "json.after.price" };
    const removals = [
      '{"op":"delete","before":{"n":1},"after":null}',
      '{"op":"t"}',
    ];
    await trial.apply({ ...options, columns }, out);
    await push(trial, '{"op":"c","after":{"n":1,"price":1.25}}', ...removals);
    assertEquals(await read(), ["1 1.25"]);
    const letters = await trial.takeDeadLetters();
    assertEquals(
      letters.map(({ record }) => textOf(record!.payload)),
      removals,
    );
    assertMatch(letters[0]!.errorMessage, /is a delete/);
    assertMatch(letters[1]!.errorMessage, /is a truncate/);
  },
} satisfies { readonly [name: string]: Situation };

function push(trial: Trial, ...payloads: readonly string[]): Promise<void> {
  return trial.push(payloads.map((text) => ({ payload: bytesOf(text) })));
}

/** The metric has the count, and the log has the words. */
async function assertWarned(
  trial: Trial,
  kind: string,
  count: number,
  words: RegExp,
): Promise<void> {
  const counts = Object.entries(await trial.admin.metrics()).filter(([name]) =>
    name.includes("value_warnings") && name.includes(`"${trial.id}"`) &&
    name.includes(`"${kind}"`)
  );
  assertEquals(counts.map(([, value]) => value), [count]);
  await trial.until(() =>
    trial.router.process.lines.some((line) =>
      line.includes(`${trial.id}/out`) && words.test(line)
    )
  );
}
