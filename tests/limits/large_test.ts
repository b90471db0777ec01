/** The trials of `table_test.ts` whose inputs take seconds, or hundreds of MiB. */
import { largeTrials } from "./trials/all.ts";
import { testTrials } from "./trials/trial.ts";

await testTrials(largeTrials, 2_500);
