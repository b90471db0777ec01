/** Goal: the changelog's steps for bad records work. Method: each runs on a program as the manual of 0.1.3 shows it. */
import { assertEquals, assertMatch } from "@std/assert";
import { runTidily } from "../../fixtures/routers/run_tidily.ts";
import { Code, ConveyorError, serveLookup } from "@conveyor/grpc/connector";
import { python } from "../../connectors/servers/grpc_python.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../connectors/servers/postgres.ts";
import { SqliteFile } from "../../connectors/sqlite/file.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { local } from "../../fixtures/routers/kit_line.ts";
import { checkService } from "../../fixtures/services/checked.ts";
import { LanguageProject } from "../../fixtures/services/language_project.ts";

const source = { id: "in", source: [{ n: 1 }, { n: 2 }, { n: 3 }] };
const write = (out: object) =>
  runTidily({
    id: "p",
    stages: [source, { id: "out", ...out }],
    edges: ["in -> out"],
  });

Deno.test("with blamesRecords: false, a lookup's InvalidArgument is retried", async () => {
  const errors = [
    new ConveyorError(Code.InvalidArgument, "of another service"),
  ];
  await using server = await serveLookup(() => {
    if (errors.length > 0) throw errors.shift();
    return { city: "Ulm" };
  }, { ...local, blamesRecords: false });
  const stored = [];
  await runTidily({
    id: "p",
    stages: [
      source,
      {
        id: "find",
        lookup_service: { url: server.url },
        lookup: { key_fields: ["json.n"] },
      },
      { id: "out", sink: ({ json }) => void stored.push(json.n) },
    ],
    edges: ["in -> find -> out"],
  });
  assertEquals(stored, [1, 2, 3]);
});

testOrSkip(
  postgresMissing,
  "a trigger refuses its row with a plain RAISE EXCEPTION",
  async () => {
    await using server = await PostgresServer.start();
    const { sql, url } = server;
    const before = `create table t (n int);
    create function guard() returns trigger language plpgsql as $$ begin
      if new.n = 2 then raise exception 'closed' using errcode = '55000'; end if; return new; end $$;
    create trigger guard before insert on t for each row execute function guard()`;
    await sql.unsafe(before.replace(" using errcode = '55000'", ""));
    const { refused } = await write({
      connector: { postgres: { url, table: "t" } },
    });
    assertEquals([refused, ...await sql`select n from t`], [1, { n: 1 }, {
      n: 3,
    }]);
  },
);

Deno.test("with on_error: dead_letter, the records of a table that does not fit are set aside", async () => {
  using file = new SqliteFile();
  file.exec(`create table t_1 (n integer unique); create table t_2 (n integer);
    create table t_3 (n integer unique)`);
  const { refused } = await write({
    connector: {
      sqlite: { path: file.path, table: "t_{{json.n}}", on_conflict: "update" },
    },
    on_error: "dead_letter",
    retry: { max_attempts: 2 },
  });
  const stored = file.values("select n from t_1 union all select n from t_3");
  assertEquals([refused, ...stored], [1, [1n], [3n]]);
});

const wet = `import grpc, json
from concurrent.futures import ThreadPoolExecutor
from conveyor import transform_pb2 as pb, transform_pb2_grpc as rpc
def keep_wet(day):
    if json.loads(day.payload)["precipitation"] > 0:
        return dict(original_id=day.id, status=pb.TRANSFORM_STATUS_SUCCESS, output_records=[day])
    return dict(original_id=day.id, status=pb.TRANSFORM_STATUS_FILTERED)
class Wet(rpc.TransformServiceServicer):
    def ProcessBatch(self, request, context):
        return pb.ProcessBatchResponse(results=map(keep_wet, request.input_batch.records))
server = grpc.server(ThreadPoolExecutor(), options=[("grpc.max_receive_message_length", 64 << 20)])
rpc.add_TransformServiceServicer_to_server(Wet(), server)
server.add_insecure_port("127.0.0.1:50061")
server.start()
server.wait_for_termination()
`;
const caught = `def keep_wet(day):
    try:
        json.loads(day.payload)
    except ValueError as error:
        return dict(original_id=day.id, status=pb.TRANSFORM_STATUS_ERROR, error_message=str(error), record_at_fault=True)`;

testOrSkip(
  python.missing,
  "a transform passes check-service once it answers with record_at_fault",
  async () => {
    using project = new LanguageProject(python);
    await project.generateStubs(".");
    project.write("days.jsonl", '{"precipitation":1}\n');
    const mistakesOf = async (script: string) => {
      const port = freePort();
      project.write("wet.py", script.replace("50061", `${port}`));
      await using _wet = await project.start("python wet.py", port);
      const { wrong } = await checkService(
        `127.0.0.1:${port} -f ${project.folder}/days.jsonl`,
      );
      return wrong;
    };
    assertMatch(`${await mistakesOf(wet)}`, /stop its lane.*record_at_fault/);
    assertEquals(
      await mistakesOf(wet.replace("def keep_wet(day):", caught)),
      [],
    );
  },
);
