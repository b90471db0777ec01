/** `log`, read from the standard error of the router. */
import { accept } from "../acceptance/accept.ts";

accept({
  connector: "log",
  sink: {
    exempt: {
      "unknown failure": "the sink has no server",
      "outage": "the sink has no server",
      "bad record": "the log takes any bytes",
      "tombstone": "the log takes any bytes",
      "hidden secrets": "the sink has no server",
    },
    open({ router: { process } }) {
      const start = process.lines.length;
      return {
        options: { max_bytes: 1_000_000 },
        read: () =>
          process.lines.slice(start).flatMap((line) =>
            / Record .*? payload=(.*)/s.exec(line)?.[1] ?? []
          ),
        lags: true,
        repeats: "kept",
      };
    },
  },
});
