/** `journal` against a server in this process. An outage cuts the network. */
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { accept } from "../acceptance/accept.ts";
import type { Trial } from "../acceptance/trial.ts";
import { Journal } from "../examples/journal_server.ts";

function placeOf({ name, stack }: Trial) {
  const journal = stack.use(new Journal(name));
  const outage = stack.use(new TcpProxy(journal.port));
  return { journal, options: { url: outage.url, name }, outage };
}

accept({
  connector: "journal",
  source: {
    exempt: {
      "unreadable input": "the source does not read the payloads",
      "busy partition": "a journal is one partition",
    },
    open(trial) {
      const { journal, ...place } = placeOf(trial);
      return {
        ...place,
        put: (rows) => Promise.resolve(journal.append(rows)),
        lose: (rows) => Promise.resolve(journal.deleted = journal.append(rows)),
        lag: {
          unit: "entries",
          figure: () => Promise.resolve(journal.entries.length),
          resumes: (rows) => new RegExp(`^after entry ${rows}$`),
        },
      };
    },
  },
  sink: {
    exempt: { "unknown failure": "the server refuses no entry" },
    open(trial) {
      const { journal, ...place } = placeOf(trial);
      return {
        ...place,
        read: () => journal.entries,
        repeats: "kept",
        bad: { record: { payload: Uint8Array.of(0xff) }, reason: /encode/ },
      };
    },
  },
});
