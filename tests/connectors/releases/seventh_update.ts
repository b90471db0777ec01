/**
 * The update from the seventh release has the checks of the sixth. A renamed source with a schedule also moves
 * between both versions, and runs only when it is triggered.
 */
import { startDailySource } from "./daily_source.ts";
import { sixthChecks } from "./sixth_update.ts";
import type { Update, UpdateChecks } from "./update_checks.ts";

export async function seventhChecks(update: Update): Promise<UpdateChecks> {
  const checks = await sixthChecks(update);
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
