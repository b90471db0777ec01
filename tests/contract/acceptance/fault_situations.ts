/**
 * The situations for a sink whose server runs the user's code, such as a trigger or a web service.
 * Such a server can fail or hang at one record, or at all, and not say why.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { DeadLetterClient } from "@conveyor/grpc";
import { bytesOf } from "../../fixtures/drivers/direct_stage.ts";
import { rowOf, rowsTo } from "./rows.ts";
import { assertStored, recordsOf, sinkSituations } from "./sink_situations.ts";
import type { FaultyTarget } from "./subject.ts";
import type { Trial } from "./trial.ts";

type Situation = (trial: Trial, target: FaultyTarget) => Promise<void>;

/** The server never finishes a write with this row. */
export const endlessRow: string = rowOf(-8);
/** The server needs 50 ms for each such row. */
export const slowRow: string = rowOf(-9);

const batch = { max_records: 50, linger: "20ms" };
const retry = { max_attempts: 2, initial_backoff: "2ms", max_backoff: "10ms" };

export const faultSituations = {
  /** The outage ends at each step of the search for a bad record. */
  async "outage with unknown errors"(trial, target): Promise<void> {
    const rows = rowsTo(4 * 12);
    const records = recordsOf(target, rows);
    await trial.apply(target.options, { batch, retry });
    for (let writes = 1; records.length > 0; writes++) {
      await target.failNext(writes);
      await trial.push(records.splice(0, 4));
    }
    await assertStored(trial, target, rows);
  },

  "wrong password"(trial, target): Promise<void> {
    return sinkSituations.outage(trial, { ...target, outage: target.lockOut });
  },

  async "slow batch"(trial, target): Promise<void> {
    const rows = Array<string>(32).fill(slowRow);
    await trial.apply(target.options, {
      batch,
      retry: { ...retry, attempt_timeout: "1s" },
    });
    await trial.push(recordsOf(target, rows));
    // A server can finish a write that has timed out.
    await trial.until(async () => (await target.read()).length >= rows.length);
  },

  /** The row waits, and a problem names the command that sets it aside. */
  async "endless record"(trial, target): Promise<void> {
    const rows = rowsTo(5);
    const [first, ...others] = recordsOf(target, [endlessRow, ...rows])
      .map((record, at) => ({ ...record, key: bytesOf(`${at}`) }));
    await trial.apply(target.options, {
      batch,
      retry: { ...retry, attempt_timeout: "400ms" },
    });
    const isAcked = trial.begin(trial.push([first!]));
    const command = new RegExp(`letters set-aside ${trial.id} (\\w+)`);
    let name: string | undefined;
    await trial.until(async () => {
      const { open } = await trial.admin.problems();
      name = command.exec(open.map(({ advice }) => advice).join())?.[1];
      return name !== undefined;
    });
    await using client = await DeadLetterClient.connect(trial.router.url);
    await client.setAside(trial.id, name!);
    await trial.push(others);
    await trial.until(isAcked);
    assertEquals(new Set(await target.read()), new Set(rows));
    const letters = await trial.takeDeadLetters();
    assertEquals(letters.map(({ record }) => record!.key), [first!.key]);
    assertMatch(letters[0]!.errorMessage, /answer|deadline/i);
  },
} satisfies { readonly [name: string]: Situation };
