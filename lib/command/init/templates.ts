// deno-fmt-ignore-file
// Written by "deno task options", from docs/tasks/recipes.md and docs/recipes/. Do not edit.
export type Template = Record<'name' | 'title' | 'steps', string> & { files: Record<string, string> };
export const functionTypes: string = "// Types for the editor. They need no installed package.\n\nexport interface FunctionRecord {\n  /** The payload as JSON. Integers beyond 2^53 are `bigint`. */\n  // deno-lint-ignore no-explicit-any\n  json: any;\n  /** The payload as text. */\n  text: string;\n  /** The payload itself. */\n  bytes: Uint8Array;\n  key: Uint8Array;\n  recordType: string;\n  metadata: { [name: string]: string };\n  eventTime?: { seconds: bigint; nanos: number } | undefined;\n  id?:\n    | { sourceId: string; partition: number; sequenceNumber: bigint }\n    | undefined;\n}\n\n/** A changed `json`, `text` or `bytes` becomes the payload. */\nexport interface ReturnedRecord\n  extends Partial<Omit<FunctionRecord, \"key\" | \"eventTime\">> {\n  key?: Uint8Array | string;\n  eventTime?: FunctionRecord[\"eventTime\"] | Date;\n}\n\nexport interface TransformContext {\n  /** The `config` of the stage. */\n  readonly config: { readonly [name: string]: string };\n  /** The values of the function's `secrets`, if it has any. */\n  readonly secrets?: { readonly [name: string]: string };\n  /** Aborts when the router no longer waits for the result. */\n  readonly signal: AbortSignal;\n}\n\n/** A list splits the record, and null drops it. */\nexport type TransformOutput = ReturnedRecord | readonly ReturnedRecord[] | null;\n\nexport type RecordFunction = (\n  record: FunctionRecord,\n  context: TransformContext,\n) => TransformOutput | Promise<TransformOutput>;\n";
export const templates: readonly Template[] = [
  {
    "name": "start",
    "title": "Start a project",
    "steps": "conveyor peek orders.csv\nconveyor test\nconveyor once pipeline.yaml\nconveyor peek shop.db --table orders",
    "files": {
      "clean.ts": "import type { RecordFunction } from \"./conveyor.d.ts\";\n\n// Return a record, a list of records, or null to drop it. A throw makes a dead letter.\nconst clean: RecordFunction = (record) => {\n  const { email, total } = record.json;\n  if (total === 0) return null;\n  if (!email) throw new Error(\"the order has no email\");\n  return { ...record, json: { ...record.json, email: email.toLowerCase() } };\n};\n\nexport default clean;\n",
      "orders.csv": "id,email,total,day\n1,Ada@Example.com,19.90,2026-01-30\n2,bob@example.com,0,2026-01-30\n3,Eve@Example.com,5.25,2026-01-31\n",
      "pipeline.test.yaml": "cases:\n  - name: drops free orders, and writes emails in lower case\n    input: orders.csv\n    sinks:\n      store:\n        - json.email: ada@example.com\n        - json.email: eve@example.com\n  - name: refuses an order without an email\n    input:\n      - json: { id: 4, total: 1 }\n    dead_letters:\n      - { stage: clean, reason: no email }\n",
      "pipeline.yaml": "id: orders\nenabled: true\nstages:\n  - id: read\n    connector: { file: { path: orders.csv, types: auto } }\n  - id: clean\n    function: { file: clean.ts }\n  - id: store\n    connector:\n      sqlite:\n        path: shop.db\n        table: orders\n        create: true\n        key: [id]\n        on_conflict: update\nedges: [read -> clean -> store]\n"
    }
  },
  {
    "name": "nightly",
    "title": "Load a nightly CSV",
    "steps": "export DATABASE_URL=postgres://ada@localhost/shop\nconveyor once load.yaml --data-dir state\nprintf 'id,status\\n007,paid\\n' > inbox/tuesday.csv\nconveyor once load.yaml --data-dir state",
    "files": {
      "inbox/monday.csv": "id,status\n007,new\n008,new\n",
      "load.test.yaml": "cases:\n  - name: sends each row to both tables\n    input: inbox/monday.csv\n    sinks:\n      local:\n        - json.id: \"007\"\n        - json.id: \"008\"\n      shared:\n        - json.id: \"007\"\n        - json.id: \"008\"\n",
      "load.yaml": "id: load\nstages:\n  - { id: read, connector: { file: { path: inbox/*.csv, types: auto } } }\n  - id: local\n    connector:\n      sqlite:\n        path: shop.db\n        table: orders\n        create: true\n        key: [id]\n        on_conflict: update\n  - id: shared\n    connector:\n      postgres:\n        url: \"${env:DATABASE_URL}\"\n        table: orders\n        create: true\n        key: [id]\n        on_conflict: update\nedges: [read -> local, read -> shared]\n"
    }
  },
  {
    "name": "query",
    "title": "Copy what is new from a query",
    "steps": "export DATABASE_URL=postgres://ada@localhost/shop\nconveyor once sync.yaml --data-dir state",
    "files": {
      "sync.test.yaml": "cases:\n  - name: copies a row unchanged\n    input:\n      - json: { id: 1, total: 9.5 }\n    sinks:\n      copy:\n        - json: { id: 1, total: 9.5 }\n",
      "sync.yaml": "id: sync\nstages:\n  - id: read\n    connector:\n      postgres:\n        url: \"${env:DATABASE_URL}\"\n        query: select id, total, updated_at from orders\n        cursor: updated_at\n        key: [id]\n  - id: copy\n    connector:\n      sqlite:\n        path: shop.db\n        table: orders\n        create: true\n        key: [id]\n        on_conflict: update\nedges: [read -> copy]\n"
    }
  },
  {
    "name": "mysql",
    "title": "Move from MySQL",
    "steps": "export MYSQL_URL=mysql://ada@localhost/shop PG_URL=postgres://ada@localhost/shop\nconveyor serve shop.yaml --listen-addr 127.0.0.1:50051 &\nuntil conveyor get shop >/dev/null 2>&1; do sleep 0.2; done\nconveyor cutover shop --prepare",
    "files": {
      "shop.test.yaml": "cases:\n  - name: passes a change on\n    input:\n      - json: { op: insert, table: shop.users, after: { id: 1 } }\n    sinks:\n      copy:\n        - json: { op: insert, table: shop.users, after: { id: 1 } }\n",
      "shop.yaml": "id: shop\nenabled: true\nstages:\n  - id: read\n    connector:\n      mysql: { url: \"${env:MYSQL_URL}\", tables: [\"*\"], existing_rows: true }\n  - id: copy\n    connector:\n      postgres:\n        url: \"${env:PG_URL}\"\n        mirror: true\n        table: \"public.{{table}}\"\n        replace_rows: true\n        foreign_keys: at_switch\n        lower_case: true\n        tinyint1: boolean\n        unsigned_bigint: bigint\n        time_zone: UTC\n        bytes_as_text: true\nedges: [read -> copy]\n"
    }
  },
  {
    "name": "deploy",
    "title": "Deploy a folder and roll it back",
    "steps": "conveyor serve pipelines --listen-addr 127.0.0.1:50051 &\nuntil conveyor get prices >/dev/null 2>&1; do sleep 0.2; done",
    "files": {
      "pipelines/prices.test.yaml": "cases:\n  - name: adds the tax\n    input:\n      - json: { net: 100 }\n    sinks:\n      out:\n        - json: { gross: 125 }\n",
      "pipelines/prices.yaml": "id: prices\nenabled: true\nstages:\n  - { id: shop, source: shop }\n  - { id: tax, function: { file: tax.ts } }\n  - id: out\n    connector: { file: { path: \"${env:OUT_DIR:-.}/prices.jsonl\" } }\nedges: [shop -> tax -> out]\n",
      "pipelines/tax.ts": "import type { RecordFunction } from \"../conveyor.d.ts\";\n\nconst tax: RecordFunction = ({ json }) => ({\n  json: { gross: json.net * 1.25 },\n});\n\nexport default tax;\n"
    }
  },
  {
    "name": "ci",
    "title": "Test a pipeline in CI",
    "steps": "conveyor test",
    "files": {
      "orders.test.yaml": "cases:\n  - name: converts an order, and refuses a negative one\n    input:\n      - { json: { total: 10, currency: USD }, metadata: { customer: ada } }\n      - { json: { total: -1, currency: USD } }\n    lookups:\n      customers:\n        - { when: { metadata.customer: ada }, found: { city: London } }\n    fetch:\n      - { url: \"https://rates.example.com/USD\", json: { rate: 0.9 } }\n    sinks:\n      archive:\n        - json: { euros: 9, city: London }\n    dead_letters:\n      - { stage: euros, reason: negative total }\n",
      "orders.yaml": "id: orders\nstages:\n  - { id: shop, source: shop }\n  - id: customers\n    lookup_service: customers\n    lookup: { key_fields: [customer] }\n    on_error: dead_letter\n  - id: euros\n    on_error: dead_letter\n    function:\n      hosts: [rates.example.com]\n      code: |\n        export default async (record) => {\n          const { total, currency } = record.json;\n          if (total < 0) throw new Error(\"negative total\");\n          const answer = await fetch(`https://rates.example.com/${currency}`);\n          const { rate } = await answer.json();\n          return { json: { euros: total * rate, city: record.metadata.city } };\n        };\n  - { id: archive, sink: archive, on_error: block }\nedges: [shop -> customers -> euros -> archive]\n"
    }
  },
  {
    "name": "zod",
    "title": "Validate with zod",
    "steps": "echo '{\"id\":2,\"email\":\"bob\"}' >> orders.jsonl\nconveyor once orders.yaml || echo \"exit code $?\"",
    "files": {
      "order.ts": "import { z } from \"npm:zod@4.1.12\";\nimport type { RecordFunction } from \"./conveyor.d.ts\";\n\nconst Order = z.object({ id: z.int(), email: z.email() });\n\nconst check: RecordFunction = (record) => {\n  const { data, error } = Order.safeParse(record.json);\n  if (error) throw new Error(z.prettifyError(error).replace(/\\s+/g, \" \"));\n  return { ...record, json: data };\n};\n\nexport default check;\n",
      "orders.jsonl": "{\"id\":1,\"email\":\"ann@example.com\"}\n",
      "orders.test.yaml": "cases:\n  - name: refuses an invalid email\n    input:\n      - json: { id: 1, email: ann@example.com }\n      - json: { id: 2, email: bob }\n    dead_letters:\n      - { stage: check, reason: Invalid email }\n    sinks:\n      out:\n        - json.id: 1\n",
      "orders.yaml": "id: orders\nstages:\n  - { id: in, connector: { file: { path: orders.jsonl } } }\n  - { id: check, function: { file: order.ts } }\n  - { id: out, connector: { file: { path: valid.jsonl } } }\nedges: [in -> check -> out]\n"
    }
  },
  {
    "name": "lookup",
    "title": "Enrich from a table",
    "steps": "export PG_URL=postgres://ada@localhost/shop\nconveyor once customers.yaml",
    "files": {
      "customers.test.yaml": "cases:\n  - name: adds the name of a known customer\n    input: orders.csv\n    lookups:\n      customer:\n        - { when: { json.customer: \"7\" }, found: { name: Ann } }\n    sinks:\n      store:\n        - metadata.customer.name: Ann\n        - json.id: \"2\"\n",
      "customers.yaml": "id: customers\nstages:\n  - id: orders\n    connector: { file: { path: orders.csv } }\n  - id: customer\n    connector:\n      postgres:\n        url: \"${env:PG_URL}\"\n        query: select name, zip from customers where id = $1\n    lookup:\n      key_fields: [json.customer]\n      output_prefix: \"customer.\"\n      on_miss: pass_through\n      cache_ttl: 1m\n      cache_entries: 10000\n  - id: store\n    connector:\n      sqlite:\n        path: orders.db\n        table: orders\n        create: true\n        columns:\n          id: json.id\n          name: metadata.customer.name\n          zip: metadata.customer.zip\nedges: [orders -> customer -> store]\n",
      "orders.csv": "id,customer\n1,7\n2,8\n"
    }
  },
  {
    "name": "enrich",
    "title": "Enrich from an API",
    "steps": "conveyor once enrich.yaml",
    "files": {
      "enrich.test.yaml": "cases:\n  - name: adds the name of a known customer\n    input: orders.jsonl\n    fetch:\n      - { url: \"https://api.example.com/customers/7\", json: { name: Ann } }\n      - { url: \"https://api.example.com/customers/8\", status: 404 }\n    sinks:\n      out:\n        - json.name: Ann\n        - json: { id: 2, customer_id: 8 }\n",
      "enrich.yaml": "id: enrich\nstages:\n  - { id: in, connector: { file: { path: orders.jsonl } } }\n  - id: customer\n    on_error: dead_letter\n    function:\n      hosts: [api.example.com]\n      concurrency: 8\n      rate: 50\n      code: |\n        export default async (record) => {\n          const id = encodeURIComponent(record.json.customer_id);\n          const answer = await fetch(`https://api.example.com/customers/${id}`);\n          if (answer.status === 404) return record;\n          if (!answer.ok) throw new Error(`the API answered ${answer.status}`);\n          const { name } = await answer.json();\n          return { ...record, json: { ...record.json, name } };\n        };\n  - { id: out, connector: { file: { path: enriched.jsonl } } }\nedges: [in -> customer -> out]\n",
      "orders.jsonl": "{\"id\":1,\"customer_id\":7}\n{\"id\":2,\"customer_id\":8}\n"
    }
  },
  {
    "name": "media",
    "title": "Send images or audio to a model",
    "steps": "conveyor proto .\npython -m grpc_tools.protoc -I . conveyor/*.proto --python_out=. --grpc_python_out=.\npython model.py 127.0.0.1:50061 &\nfind media -type f | sort > paths.txt\nconveyor once media.yaml --data-dir state\ncat results.jsonl",
    "files": {
      "media.test.yaml": "# This test calls model.py, so start that first.\ncases:\n  - name: describes an image\n    input:\n      - text: media/line.pbm\n    sinks:\n      save:\n        - json: { path: media/line.pbm, bytes: 13 }\n",
      "media.yaml": "id: media\nstages:\n  - { id: paths, connector: { file: { path: paths.txt, format: text } } }\n  - id: model\n    transform: { url: \"http://127.0.0.1:50061\" }\n    on_error: dead_letter\n  - { id: save, connector: { file: { path: results.jsonl } } }\nedges: [paths -> model -> save]\n",
      "media/cross.pbm": "P1\n3 3\n0 1 0\n1 1 1\n0 1 0\n",
      "media/line.pbm": "P1\n3 1\n1 1 1\n",
      "model.py": "\"\"\"A transform that gets the path of a file, and returns what a model says about the file.\n\npip install grpcio-tools\npython model.py 127.0.0.1:50061\n\"\"\"\nimport json\nimport sys\nfrom concurrent.futures import ThreadPoolExecutor\nfrom pathlib import Path\n\nimport grpc\nfrom conveyor import transform_pb2 as pb, transform_pb2_grpc as rpc\n\nFOLDER = Path(\"media\").resolve()\n\n\ndef describe(content):\n    \"\"\"Call your model here. Raise ValueError for a file that it cannot decode.\"\"\"\n    return {\"bytes\": len(content)}\n\n\ndef read(path):\n    file = Path(path).resolve()\n    if not file.is_relative_to(FOLDER):\n        raise ValueError(f\"{path} is not in {FOLDER}\")\n    return file.read_bytes()\n\n\ndef process(record):\n    try:\n        path = record.payload.decode()\n        description = describe(read(path))\n    except (FileNotFoundError, ValueError) as error:\n        # No retry can help, so the record becomes a dead letter at once.\n        return dict(original_id=record.id, status=pb.TRANSFORM_STATUS_ERROR, error_message=str(error), record_at_fault=True)\n    record.payload = json.dumps({\"path\": path, **description}).encode()\n    return dict(original_id=record.id, status=pb.TRANSFORM_STATUS_SUCCESS, output_records=[record])\n\n\nclass Model(rpc.TransformServiceServicer):\n    def ProcessBatch(self, request, context):\n        return pb.ProcessBatchResponse(results=[process(record) for record in request.input_batch.records])\n\n\nserver = grpc.server(ThreadPoolExecutor())\nrpc.add_TransformServiceServicer_to_server(Model(), server)\nserver.add_insecure_port(sys.argv[1])\nserver.start()\nserver.wait_for_termination()\n"
    }
  },
  {
    "name": "poll",
    "title": "Load a paged API into a table",
    "steps": "export API_TOKEN=s3cret\nconveyor once tickets.yaml --data-dir state",
    "files": {
      "tickets.test.yaml": "cases:\n  - name: stores a ticket\n    input:\n      - json: { id: 1 }\n    sinks:\n      table:\n        - json: { id: 1 }\n",
      "tickets.yaml": "id: tickets\nenabled: true\nstages:\n  - id: api\n    config: { token: \"${env:API_TOKEN}\" }\n    function:\n      every: 1m\n      hosts: [api.example.com]\n      code: |\n        export default async function* (after = 0, { config }) {\n          const headers = { authorization: `Bearer ${config.token}` };\n          for (;;) {\n            const url = `https://api.example.com/tickets?after=${after}`;\n            const answer = await fetch(url, { headers });\n            if (!answer.ok) throw new Error(`the API answered ${answer.status}`);\n            const tickets = await answer.json();\n            if (tickets.length === 0) return;\n            after = tickets.at(-1).id;\n            yield { records: tickets.map((json) => ({ json })), cursor: after };\n          }\n        }\n  - id: table\n    connector: { sqlite: { path: tickets.db, table: tickets, create: true } }\nedges: [api -> table]\n"
    }
  },
  {
    "name": "dedupe",
    "title": "Drop duplicates",
    "steps": "conveyor once new.yaml --data-dir state\nprintf 'id,total\\n2,5\\n3,7\\n' > orders-tuesday.csv\nconveyor once new.yaml --data-dir state\ncat new.jsonl",
    "files": {
      "new.test.yaml": "cases:\n  - name: keeps the first row of each order\n    input: orders-monday.csv\n    sinks:\n      write:\n        - json.id: \"1\"\n        - json.id: \"2\"\n",
      "new.yaml": "id: new-orders\nstages:\n  - { id: read, connector: { file: { path: \"orders-*.csv\" } } }\n  - { id: new, dedupe: { key: json.id, within: 7d } }\n  - { id: write, connector: { file: { path: new.jsonl } } }\nedges: [read -> new -> write]\n",
      "orders-monday.csv": "id,total\n1,9\n2,5\n1,9\n"
    }
  },
  {
    "name": "repeats",
    "title": "Drop repeats across three routers",
    "steps": "export DATABASE_URL=postgres://ada@localhost/shop\na=127.0.0.1:7001 b=127.0.0.1:7002 c=127.0.0.1:7003\nfounders=127.0.0.1:7011,127.0.0.1:7012,127.0.0.1:7013\nrouter() {\n  conveyor serve --data-dir $1 --listen-addr 127.0.0.1:$2 --http-addr off \\\n    --founders $founders --raft-addr 127.0.0.1:$3 --advertise-addr 127.0.0.1:$3 &\n}\nrouter a 7001 7011; router b 7002 7012; router c 7003 7013\nuntil conveyor nodes --router http://$a >/dev/null 2>&1; do sleep 0.2; done\nconveyor apply -f payments.yaml --router http://$a\nfor each in $a $b $c; do\n  echo '{\"id\":1,\"cents\":950}' | conveyor push till --router http://$each\ndone",
    "files": {
      "payments.test.yaml": "cases:\n  - name: stores a payment unchanged\n    input:\n      - json: { id: 1, cents: 950 }\n    sinks:\n      store:\n        - json: { id: 1, cents: 950 }\n",
      "payments.yaml": "id: payments\nenabled: true\nstages:\n  - { id: till, source: till }\n  - id: store\n    connector:\n      postgres:\n        url: \"${env:DATABASE_URL}\"\n        table: payments\n        create: true\n        key: [id]\n        on_conflict: nothing\nedges: [till -> store]\n"
    }
  },
  {
    "name": "usage",
    "title": "Usage for each customer",
    "steps": "conveyor serve usage.yaml --listen-addr 127.0.0.1:50051 &\nuntil conveyor get usage >/dev/null 2>&1; do sleep 0.2; done\nconveyor push api -f calls.jsonl\nconveyor copy usage.db - --query \"select customer, calls, cost from usage\"\n# The first record has created the table that the alerts need.\nconveyor apply -f alerts.yaml\nuntil grep -s customer alerts.jsonl; do sleep 0.2; done",
    "files": {
      "alerts.yaml": "id: alerts\nenabled: true\nstages:\n  - id: over\n    connector:\n      sqlite:\n        path: usage.db\n        query: |\n          select window_start, customer from usage\n          where cost >= 10 and unixepoch(window_start) <= unixepoch()\n        cursor: window_start\n        key: [window_start, customer]\n        overlap: 7d\n  - { id: alert, connector: { file: { path: alerts.jsonl } } }\nedges: [over -> alert]\n",
      "calls.jsonl": "{\"id\":1,\"at\":\"2026-01-31T08:00:00Z\",\"customer\":\"ada\",\"cost\":4.1}\n{\"id\":2,\"at\":\"2026-01-31T09:30:00Z\",\"customer\":\"bob\",\"cost\":6}\n{\"id\":2,\"at\":\"2026-01-31T09:30:00Z\",\"customer\":\"bob\",\"cost\":6}\n{\"id\":3,\"at\":\"2026-01-31T17:45:00Z\",\"customer\":\"ada\",\"cost\":6.1}\n",
      "usage.test.yaml": "cases:\n  - name: passes a call to the totals unchanged\n    input:\n      - json: { id: 1, at: \"2026-01-31T08:00:00Z\", customer: ada, cost: 4.1 }\n    sinks:\n      totals:\n        - json: { id: 1, at: \"2026-01-31T08:00:00Z\", customer: ada, cost: 4.1 }\n",
      "usage.yaml": "id: usage\nenabled: true\nstages:\n  - { id: api, source: api }\n  - id: totals\n    connector:\n      sqlite:\n        path: usage.db\n        table: usage\n        create: true\n        aggregate:\n          window: { size: 1d, time: json.at }\n          by: { customer: json.customer }\n          values: { calls: count, cost: sum(json.cost) }\n          id: json.id\nedges: [api -> totals]\n"
    }
  },
  {
    "name": "counts",
    "title": "Count each minute and alert",
    "steps": "# The table \"requests\" must exist. The manual's recipe has its statement.\nexport DATABASE_URL=postgres://ada@localhost/shop\nconveyor serve pipelines --listen-addr 127.0.0.1:50051 &",
    "files": {
      "pipelines/counts.test.yaml": "cases:\n  - name: alerts from two errors on\n    input:\n      - json: { errors: 1 }\n      - json: { errors: 2 }\n    sinks:\n      store:\n        - json.errors: 1\n        - json.errors: 2\n      alert:\n        - json.errors: 2\n",
      "pipelines/counts.yaml": "id: counts\nenabled: true\nstages:\n  - id: count\n    connector:\n      postgres:\n        url: \"${env:DATABASE_URL}\"\n        query: |\n          select minute, count(*) as requests, count(*) filter (where status >= 500) as errors\n          from requests where minute < now() - interval '1 minute' group by minute\n        cursor: minute\n        key: [minute]\n        overlap: 1h\n        every: 10s\n  - id: store\n    connector:\n      postgres:\n        url: \"${env:DATABASE_URL}\"\n        table: counts\n        create: true\n        key: [minute]\n        on_conflict: update\n  - id: alert\n    connector: { http: { url: \"https://alerts.example.com\" } }\n    on_error: dead_letter\nedges:\n  - count -> store\n  - from_stage: count\n    to_stage: alert\n    condition: { expression: \"record.json.errors >= 2\" }\n",
      "pipelines/requests.yaml": "id: requests\nenabled: true\nstages:\n  - { id: log, connector: { file: { path: requests.txt, follow: true } } }\n  - id: parse\n    function: |\n      export default ({ text }) => {\n        const [time, id, status] = text.split(\" \");\n        return { key: id, eventTime: new Date(time), json: { status: Number(status) } };\n      };\n  - id: store\n    connector:\n      postgres:\n        url: \"${env:DATABASE_URL}\"\n        table: requests\n        columns: { id: key, at: event_time, status: json.status }\n        on_conflict: nothing\nedges: [log -> parse -> store]\n",
      "requests.txt": "2026-01-31T08:00:05Z a 200\n2026-01-31T08:00:40Z b 500\n2026-01-31T08:00:40Z b 500\n2026-01-31T08:01:10Z c 500\n2026-01-31T08:01:59Z d 503\n"
    }
  },
  {
    "name": "sessions",
    "title": "Group clicks into sessions",
    "steps": "conveyor serve clicks.yaml --listen-addr 127.0.0.1:50051 &\nuntil conveyor get clicks >/dev/null 2>&1; do sleep 0.2; done\nconveyor push site -f clicks.jsonl\nconveyor once sessions.yaml",
    "files": {
      "clicks.jsonl": "{\"id\":1,\"visitor\":\"ada\",\"at\":\"2026-01-31T08:00:00Z\"}\n{\"id\":2,\"visitor\":\"bob\",\"at\":\"2026-01-31T08:05:00Z\"}\n{\"id\":3,\"visitor\":\"ada\",\"at\":\"2026-01-31T08:10:00Z\"}\n{\"id\":4,\"visitor\":\"ada\",\"at\":\"2026-01-31T09:00:00Z\"}\n",
      "clicks.test.yaml": "cases:\n  - name: stores a click unchanged\n    input:\n      - json: { id: 1, visitor: ada }\n    sinks:\n      store:\n        - json: { id: 1, visitor: ada }\n",
      "clicks.yaml": "id: clicks\nenabled: true\nstages:\n  - { id: site, source: site }\n  - id: store\n    connector:\n      sqlite:\n        path: site.db\n        table: clicks\n        create: true\n        key: [id]\n        on_conflict: nothing\nedges: [site -> store]\n",
      "sessions.yaml": "id: sessions\nstages:\n  - id: group\n    connector:\n      sqlite:\n        path: site.db\n        query: |\n          with timed as (\n            select visitor, unixepoch(at) as time from clicks\n          ), paused as (\n            select *, time - lag(time, 1, time) over (partition by visitor order by time) as pause from timed\n          ), numbered as (\n            select *, sum(pause > 30 * 60) over (partition by visitor order by time) as session from paused\n          )\n          select visitor, datetime(min(time), 'unixepoch') as started,\n            max(time) - min(time) as seconds, count(*) as clicks\n          from numbered group by visitor, session\n  - id: store\n    connector:\n      sqlite: { path: site.db, table: sessions, create: true, replace: true }\nedges: [group -> store]\n"
    }
  },
  {
    "name": "again",
    "title": "Read yesterday again",
    "steps": "conveyor serve sales.yaml --listen-addr 127.0.0.1:50051 &\nuntil conveyor get sales >/dev/null 2>&1; do sleep 0.2; done",
    "files": {
      "sales.test.yaml": "cases:\n  - name: adds the tax\n    input:\n      - json: { id: 1, net: 100 }\n    sinks:\n      store:\n        - json: { id: 1, gross: 120 }\n",
      "sales.yaml": "id: sales\nenabled: true\nstages:\n  - id: read\n    connector:\n      kafka:\n        brokers: [\"kafka.example.com:9092\"]\n        topic: sales\n  - id: tax\n    function: |\n      export default ({ json }) => ({ json: { id: json.id, gross: json.net * 1.20 } });\n  - id: store\n    connector:\n      sqlite:\n        path: shop.db\n        table: sales\n        create: true\n        key: [id]\n        on_conflict: update\nedges: [read -> tax -> store]\n"
    }
  },
  {
    "name": "avro",
    "title": "From an Avro topic to PostgreSQL",
    "steps": "export DATABASE_URL=postgres://ada@localhost/shop\nconveyor serve orders.yaml --listen-addr 127.0.0.1:50051 &",
    "files": {
      "orders.test.yaml": "cases:\n  - name: drops unpaid orders\n    input:\n      - json: { id: 1, total: 9.5 }\n      - json: { id: 2, total: 0 }\n    sinks:\n      store:\n        - json: { id: 1, total: 9.5 }\n",
      "orders.yaml": "id: orders\nenabled: true\nstages:\n  - id: shop\n    connector:\n      kafka:\n        brokers: [\"kafka.example.com:9092\"]\n        topic: orders\n        registry: { url: \"https://registry.example.com\" }\n  - id: paid\n    function: |\n      export default (record) => record.json.total > 0 ? record : null;\n  - id: store\n    connector:\n      postgres: {\n        url: \"${env:DATABASE_URL}\",\n        table: orders,\n        on_conflict: nothing,\n      }\nedges: [shop -> paid -> store]\n"
    }
  },
  {
    "name": "lake",
    "title": "From a topic to Parquet in S3",
    "steps": "conveyor serve lake.yaml --listen-addr 127.0.0.1:50051 &",
    "files": {
      "lake.test.yaml": "cases:\n  - name: stores an order unchanged\n    input:\n      - json: { id: 1, cents: 950, at: \"2026-01-31T08:00:00Z\" }\n    sinks:\n      store:\n        - json: { id: 1, cents: 950, at: \"2026-01-31T08:00:00Z\" }\n",
      "lake.yaml": "id: lake\nenabled: true\nstages:\n  - id: shop\n    connector:\n      kafka: { brokers: [\"kafka.example.com:9092\"], topic: orders }\n  - id: store\n    connector:\n      s3:\n        endpoint: https://minio.example.com\n        access_key_id: ${env:S3_KEY_ID}\n        secret_access_key: ${env:S3_SECRET}\n        bucket: lake\n        prefix: orders/\n        format: parquet\n        partition_by: [date(json.at)]\n        merge: { after: 15m }\nedges: [shop -> store]\n"
    }
  },
  {
    "name": "logs",
    "title": "From pod logs and OTLP to ClickHouse",
    "steps": "conveyor serve events.yaml --listen-addr 127.0.0.1:50051 &",
    "files": {
      "events.test.yaml": "cases:\n  - name: stores the line of a pod\n    input:\n      - json: { pod: web-1, message: ready }\n    source: pods\n    sinks:\n      store:\n        - json.pod: web-1\n",
      "events.yaml": "id: events\nenabled: true\nstages:\n  - id: pods\n    connector:\n      file: { path: \"/var/log/pods/*/*/*.log\", format: container, follow: true }\n  - id: apps\n    connector: { otlp: { listen: \"0.0.0.0:4318\", protocol: http, split: true } }\n  - id: store\n    connector:\n      clickhouse:\n        url: https://clickhouse.example.com\n        table: events\n        id_column: id\n        columns:\n          time: event_time\n          type: type\n          service: json.service\n          pod: json.pod\n          data: text\nedges: [pods -> store, apps -> store]\n"
    }
  }
];
