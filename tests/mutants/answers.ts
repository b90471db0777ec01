/** Bugs that misread the answer of a server, or change a message. */
import type { Mutant } from "./mutant.ts";

const sender = "lib/connectors/http/sender.ts";
const job = "integration/http/answers";

export const answerMutants: readonly Mutant[] = [{
  name: "answers: a 200 with a failure is an ack",
  job,
  edits: [{
    file: sender,
    from: "hiddenFailure === undefined",
    to: "answer.ok",
  }],
}, {
  name: "answers: a POST is sent again after a 303",
  job,
  edits: [{ file: sender, from: "if (this.#stop) throw this.#stop;", to: "" }],
}, {
  name: "answers: a 409 to a retry blames the record",
  job,
  edits: [{ file: sender, from: "this.#noteUnanswered(key);", to: "" }],
}, {
  name: "answers: the charset of a webhook is ignored",
  job,
  edits: [{
    file: "lib/connectors/http/request_records.ts",
    from: "options.encoding ?? charsetOf(contentType)",
    to: "options.encoding",
  }],
}, {
  name: "answers: a repeated header keeps only its last value",
  job: "lib/connectors/kafka/fetched_records",
  edits: [{
    file: "lib/connectors/kafka/fetched_records.ts",
    from: "isPlain = false",
    to: "isPlain = true",
  }],
}, {
  name: "answers: a retention that is unknown for a moment counts as endless",
  job: "lib/connectors/kafka/retentions",
  edits: [{
    file: "lib/connectors/kafka/topic_checks.ts",
    from: "if (!error.canRetry) continue;",
    to: "if (error) continue;",
  }],
}, {
  name: "answers: Kafka gets a time that has expired",
  job: "integration/kafka/kafka",
  args: ["has expired"],
  edits: [{
    file: "lib/connectors/kafka/retentions.ts",
    from: "timesMs[i] = nowMs;",
    to: "continue;",
  }],
}, {
  name: "answers: the Iceberg recipe expires the snapshots of any table",
  job: "integration/iceberg/sink",
  filter: "with a SQLite catalog",
  edits: [{
    // The test runs what `conveyor init` writes.
    file: "lib/cli/commands/init/templates.ts",
    from: 'table.properties.get(MAY_EXPIRE) != \\"true\\"',
    to: "False",
  }],
}];
