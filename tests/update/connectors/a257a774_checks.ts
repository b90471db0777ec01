/**
 * The update from release a257a774 has the checks of 4a8bf918. A renamed source with a schedule also moves
 * between both versions, and runs only when it is triggered.
 */
import { startDailySource } from "./daily_source.ts";
import { producerChecks } from "./4a8bf918_checks.ts";
import type { Update, UpdateChecks } from "./update_checks.ts";

export async function scheduleChecks(update: Update): Promise<UpdateChecks> {
  const checks = await producerChecks(update);
  const daily = await startDailySource(update);

  return {
    ...checks,

    async atEachStep() {
      await checks.atEachStep!();
      await daily.trigger();
    },

    async atEnd(sent) {
      await checks.atEnd(sent);
      daily.assertNoOtherRun();
    },
  };
}
