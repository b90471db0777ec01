/** `stdout`, read from a pipe. */
import { bytesOf } from "../../fixtures/drivers/direct_stage.ts";
import { accept } from "../acceptance/accept.ts";
import { linesOf } from "../acceptance/rows.ts";

accept({
  connector: "stdout",
  sink: {
    exempt: {
      "unknown failure": "the sink has no server",
      "outage": "a closed pipe never opens again",
      "hidden secrets": "the sink has no server",
    },
    open({ router: { process } }) {
      const start = process.stdout.length;
      return {
        options: { format: "jsonl" },
        read: () => linesOf(process.stdout.slice(start)),
        lags: true,
        repeats: "kept",
        bad: { record: { payload: bytesOf("{") }, reason: /JSON/ },
      };
    },
  },
});
