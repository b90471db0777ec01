// deno-fmt-ignore-file
// Written by "deno task options". Do not edit.

/** A pipeline, with the names and values of a pipeline file. */
export type Pipeline = {
  /** Id of the pipeline, unique in the cluster. Empty in CreatePipeline: the router makes one. */
  id: string;
  /** Name for people. */
  name?: string | undefined;
  /** Description for people. */
  description?: string | undefined;
  /** The stages, with at least one source and one sink. */
  stages?: ReadonlyArray<PipelineStage> | undefined;
  /** Connections between stages. */
  edges?: ReadonlyArray<{
    /** Id of the first stage. If to_stage is empty, this can be a chain of stages: "a -> b -> c". */
    from_stage?: string | undefined;
    /** Id of the next stage. */
    to_stage?: string | undefined;
    /** Records that follow the edge; absent: all. */
    condition?: PipelineCondition | undefined;
  } | string> | undefined;
  /** Whether the pipeline takes records. */
  enabled?: boolean | undefined;
  /** Data that tools store with the pipeline. The router does not use it. */
  metadata?: { [name: string]: string } | undefined;
  /** Storage of dead letters; absent: the built-in store with default limits. */
  dead_letter?: {
    /** Name of a sink service that stores them; empty: the built-in store. */
    sink_service?: string | undefined;
    /** Largest number of dead letters of the pipeline in the built-in store; 0: the router's default. */
    max_records?: number | `\${${string}}` | undefined;
    /** How long dead letters are kept; absent: until they are replayed or discarded. */
    max_age?: string | undefined;
    /** A sink connector that stores them, each as one JSON object; absent: none. */
    connector?: PipelineConnector | undefined;
    /** Whether the connector also gets the record as its source sent it, before any stage masked it. */
    include_source_record?: boolean | undefined;
  } | undefined;
  /** What to do with a record that matches no edge and no rule. */
  unrouted?: "filter" | "dead_letter" | undefined;
  /** A durable buffer between the sources and the other stages; absent: records are in memory only. */
  buffer?: {
    /** Keeps the records of a pipeline on the disk of a single router. */
    disk?: {
      /** The size of the file. @default 1073741824 */
      max_bytes?: number | `\${${string}}` | undefined;
      /** How long a settled record stays, so that `offsets reset` can send it again. */
      keep?: string | undefined;
      /** Partitions for each source stage. With more, a stage with `parallelism` can spread the records without a key that come from several partitions. @default 1 */
      partitions?: number | `\${${string}}` | undefined;
      /** Adds the metadata `conveyor.source_id`, `conveyor.partition` and `conveyor.sequence`. @default false */
      id_metadata?: boolean | undefined;
      /** Sources wait, and the stages empty the buffer, even with `keep`. @default false */
      drain?: boolean | undefined;
      /** What happens if the server no longer has unread data. With `stop`, the source waits for `conveyor gaps accept`. Some gaps, such as those of a mirror, stop it by default. Default: `continue`. */
      on_gap?: "stop" | "continue" | undefined;
    } | undefined;
    /** Keeps the records of a pipeline in a NATS JetStream stream. */
    jetstream?: {
      /** The `host:port` of each server. The connector dials no others. */
      servers: ReadonlyArray<string>;
      /** The user to log in as. */
      username?: string | undefined;
      /** The password of the user. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      password?: string | undefined;
      /** A login by token. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      token?: string | undefined;
      /** The text of a `.creds` file: `"${file:/run/secrets/nats.creds}"`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      credentials?: string | undefined;
      /** Requires TLS. `{}` is enough. Default: if the server offers it. */
      tls?: {
        /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
        ca?: string | undefined;
        /** The client's certificate, as PEM text. */
        cert?: string | undefined;
        /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
        key?: string | undefined;
      } | undefined;
      /** A name that no other pipeline, cluster or program uses. */
      stream: string;
      /** Partitions for each source stage. The routers share them. @default 4 */
      partitions?: number | `\${${string}}` | undefined;
      /** Copies of the stream. The default applies only when the stream is created. Default: 3 with three or more `servers`, else 1. */
      replicas?: number | `\${${string}}` | undefined;
      /** The size of the stream. An update can raise it, but not lower it. @default 1073741824 */
      max_bytes?: number | `\${${string}}` | undefined;
      /** How long a settled record stays, so that `offsets reset` can send it again. */
      keep?: string | undefined;
      /** URLs of the monitoring ports. Unless they show `sync_interval: always`, `apply` and the log warn. */
      monitoring?: ReadonlyArray<string> | undefined;
      /** Adds the metadata `conveyor.source_id`, `conveyor.partition` and `conveyor.sequence`. @default false */
      id_metadata?: boolean | undefined;
      /** Sources wait, and the stages empty the buffer, even with `keep`. @default false */
      drain?: boolean | undefined;
      /** What happens if the server no longer has unread data. With `stop`, the source waits for `conveyor gaps accept`. Some gaps, such as those of a mirror, stop it by default. Default: `continue`. */
      on_gap?: "stop" | "continue" | undefined;
    } | undefined;
  } | "disk" | undefined;
  /** The earlier id of a renamed pipeline. The pipeline keeps its state and its idempotency keys. */
  was?: string | undefined;
};

/** A stage of a `Pipeline`. */
export type PipelineStage = {
  /** Id of the stage, unique in its pipeline. Never empty. */
  id?: string | undefined;
  /** Name for people. */
  name?: string | undefined;
  /** Type of the stage. */
  stage_type?: "source" | "transform" | "sink" | "lookup" | undefined;
  /** Selects the services that process its records. */
  service_selector?: {
    /** Name of the service. For a source stage, this is also the source_id of sources that push without being registered. */
    service_name?: string | undefined;
    /** Only members of this group; empty: no restriction. */
    group_id?: string | undefined;
    /** Only services with all of these labels. A sink stage with the label "conveyor/delivery" = "pull" selects no service: consumers pull its records. */
    labels?: { [name: string]: string } | undefined;
    /** How calls are balanced between instances. */
    load_balance?: "round_robin" | "least_connections" | "weighted_random" | "consistent_hash" | "partition" | undefined;
  } | undefined;
  /** Rules that replace its edges. If the conditions of several rules hold, the one with the highest priority is used. */
  routing_rules?: ReadonlyArray<{
    /** Name for people. */
    name?: string | undefined;
    /** When the rule applies; absent: always. */
    condition?: PipelineCondition | undefined;
    /** Stages that get the record. Each needs an edge from this stage. */
    target_stages?: ReadonlyArray<string> | undefined;
    /** Rules with a higher priority are checked first, and equal ones in the order of the list. */
    priority?: number | `\${${string}}` | undefined;
  }> | undefined;
  /** Number of lanes, which process records in parallel. Order is kept within a lane. 0: one lane, or "auto" for a stage with an address. Files can write "auto", which sets auto_parallelism. A number is that of the open calls. Without one, a lane can have several at a lookup or transform that states any_order. */
  parallelism?: number | `\${${string}}` | "auto" | undefined;
  /** Settings for a transform, sent as transform_config. Texts can have ${env:NAME} and ${file:PATH}, which the router resolves. $${env:NAME} stands for that text itself. */
  config?: { [name: string]: string } | undefined;
  /** Settings of a lookup stage. */
  lookup?: {
    /** The fields that form the key, in this order: `json.PATH`, `metadata.NAME`, or a bare name. That is a metadata entry for a service, and a record part for a database. */
    key_fields?: ReadonlyArray<string> | undefined;
    /** Prefix for the names of the data found, when it is added to the metadata. */
    output_prefix?: string | undefined;
    /** What to do with records for which no data is found. */
    on_miss?: "pass_through" | "drop" | "error" | undefined;
    /** How long answers are cached; absent or 0: not at all. */
    cache_ttl?: string | undefined;
    /** Largest number of cached answers; 0: none. The least recently used one is removed first. */
    cache_entries?: number | `\${${string}}` | undefined;
    url?: string | undefined;
    token?: string | undefined;
    tls?: {
      /** The authorities that verify the service; empty: those of the runtime. */
      ca?: string | undefined;
      /** The router's certificate, for a service that asks for one. */
      cert?: string | undefined;
      /** The key of cert. It must refer to a secret. */
      key?: string | undefined;
      /** The name that the service's certificate must have; empty: the host of the URL. */
      server_name?: string | undefined;
    } | undefined;
    name?: string | undefined;
    load_balance?: "round_robin" | "least_connections" | "weighted_random" | "consistent_hash" | "partition" | undefined;
  } | string | undefined;
  /** How failed records are retried; absent: the router's default. */
  retry?: {
    /** Number of attempts, the first included, before a record becomes a dead letter; 0: the default. Attempts that fail because of the service, and not of the record, do not count. */
    max_attempts?: number | `\${${string}}` | undefined;
    /** Pause before the second attempt; absent: the default. */
    initial_backoff?: string | undefined;
    /** Longest pause; absent: the default. */
    max_backoff?: string | undefined;
    /** Factor between pauses, at least 1; jitter is added. 0: the default. */
    multiplier?: number | `\${${string}}` | undefined;
    /** Timeout of one attempt; absent: the default. */
    attempt_timeout?: string | undefined;
  } | undefined;
  /** How records are batched into requests; absent: the router's default. */
  batch?: {
    /** Number of records. 0: a batch is sent when 500 records wait, and takes up to 2000 that already wait. */
    max_records?: number | `\${${string}}` | undefined;
    /** Bytes of serialized records; 0: 1 MiB. */
    max_bytes?: number | `\${${string}}` | undefined;
    /** How long a record may wait for others; absent: an idle lane sends at once. */
    linger?: string | undefined;
  } | undefined;
  /** What to do with records while the service is not available. */
  on_unavailable?: "block" | "dead_letter" | "drop" | undefined;
  /** Largest number of records that wait before the stage; 0: the router's default. When it is reached, earlier stages wait. */
  queue_records?: number | `\${${string}}` | undefined;
  /** Whether a sink extends each idempotency key by the stages that the record has passed. Absent: as in the previous version of the stage; a new stage gets it if two paths of the pipeline reach its target, and must state it if another pipeline does. */
  own_keys?: boolean | undefined;
  /** Node ids of the routers that run its connector or function. Empty: all routers, or for a stage with local files the routers that have them. */
  routers?: ReadonlyArray<number | `\${${string}}`> | undefined;
  /** The record parts that identify a row at the target, such as "json.id". Use "nothing" if the stage only appends or reads. Files can write one part without a list. Empty: the connector's choice, or the record's key. */
  replaces_by?: ReadonlyArray<string> | string | undefined;
  /** Whether the stage has one lane for each healthy replica of its service, in place of parallelism. */
  auto_parallelism?: boolean | undefined;
  /** The earlier id of a renamed stage. The stage keeps its position, its state and its idempotency keys. */
  was?: string | undefined;
  /** The most records a second that the stage sends, in the whole cluster. Retries count. Absent or 0: no limit. */
  rate?: number | `\${${string}}` | undefined;
  /** What happens to a record whose failure says neither that it is bad, nor that the server is away or busy. Absent: it waits, as with `block`. */
  on_error?: "dead_letter" | "block" | undefined;
  /** Only routers set it, if `config` has references. Without it, a stored transform gets them as text. */
  resolves_config?: boolean | undefined;
  /** A connector that the router hosts. It is a source if no edge leads to it. Otherwise it is a lookup if the stage has `lookup`, and else a sink. */
  connector?: PipelineConnector | undefined;
  /** A transform that the router hosts, or a source if it has "every" or "cron". */
  function?: {
    /** A TypeScript or JavaScript module whose default export is the function. */
    code?: string | undefined;
    /** Longest time for one record; absent: 5 s. */
    timeout?: string | undefined;
    /** Largest memory of the function in MiB; 0: 256. */
    memory_mib?: number | `\${${string}}` | undefined;
    /** The servers that the function can reach, as "host:port", or as "host" for port 443. */
    hosts?: ReadonlyArray<string> | undefined;
    /** Records that a function with hosts processes at the same time; 0: one. */
    concurrency?: number | `\${${string}}` | undefined;
    /** Requests a second that each router sends for the function; 0: no limit. */
    rate?: number | `\${${string}}` | undefined;
    /** Makes the function a source, which is polled at this interval. */
    every?: string | undefined;
    /** Makes the function a source, which is polled at the times of this cron pattern. */
    cron?: string | undefined;
    /** The time zone of cron, such as "Europe/Berlin"; absent: UTC. */
    time_zone?: string | undefined;
    /** Texts with ${env:NAME} or ${file:PATH}, by name. The hosting router resolves them, and the function gets them as context.secrets. */
    secrets?: { [name: string]: string } | undefined;
    file?: string | undefined;
  } | string | undefined;
  /** A transform that drops duplicates. */
  dedupe?: {
    /** The fields that form the key, such as "json.id". Files can write one field without a list. */
    key: ReadonlyArray<string> | string;
    /** How long a key is remembered after its first record was settled. Required. */
    within: string;
    /** Largest number of keys; 0: 1,000,000. When it is reached, the oldest key is forgotten. */
    max_keys?: number | `\${${string}}` | undefined;
  } | undefined;
  /** A service that needs no registration. It needs stage_type. Files write it in place of the name, as in "transform: { url: ... }". */
  address?: PipelineAddress | undefined;
  /** Name of a source. */
  source?: string | PipelineAddress | undefined;
  /** Name of a transform service. */
  transform?: string | PipelineAddress | undefined;
  /** Name of a lookup service. */
  lookup_service?: string | PipelineAddress | undefined;
  /** Name of a sink service. */
  sink?: string | PipelineAddress | undefined;
};

/** The condition of an edge or of a routing rule. */
export type PipelineCondition = {
  /** True for every record. The text is ignored. */
  always?: string | undefined;
  /** True for this record type; "*" matches any characters. */
  record_type?: string | undefined;
  /** Tests an entry of the record's metadata. */
  metadata_match?: {
    /** Name of the entry. Records without it do not match. */
    key?: string | undefined;
    /** Pattern for the value: a text in which "*" matches any characters, or "re:" and an RE2 expression. The expression may match a part of the value; "^" and "$" anchor it to the ends. */
    pattern: string;
  } | undefined;
  /** True if this CEL expression over `record` is true. If it does not compile, the pipeline is refused. A missing or null field means no match. If it fails on a value, the record becomes a dead letter. A record has: type, source_id (string), partition, sequence (uint: 3u), key (bytes), metadata (map of strings), event_time (timestamp) and, if it is JSON, json or payload: record.json.delay / 60 > 5. Arithmetic with JSON numbers uses doubles; comparisons of integers are exact. */
  expression?: string | undefined;
  /** True if all of these conditions are true. */
  and?: {
    /** The conditions; an empty list is true. */
    conditions?: ReadonlyArray<PipelineCondition> | undefined;
  } | undefined;
  /** True if one of these conditions is true. */
  or?: {
    /** The conditions; an empty list is false. */
    conditions?: ReadonlyArray<PipelineCondition> | undefined;
  } | undefined;
  /** True if this condition is false. */
  not?: {
    /** The condition. Required. */
    condition?: PipelineCondition | undefined;
  } | undefined;
};

/** The address of a service that needs no registration. */
export type PipelineAddress = {
  /** "http://host:port", "https://host:port" or "unix:/path". Each address of the host is a replica. */
  url: string;
  /** Sent as "authorization: Bearer ..." with each call. It must refer to a secret. */
  token?: string | undefined;
  /** Certificates for a URL with "https://". */
  tls?: {
    /** The authorities that verify the service; empty: those of the runtime. */
    ca?: string | undefined;
    /** The router's certificate, for a service that asks for one. */
    cert?: string | undefined;
    /** The key of cert. It must refer to a secret. */
    key?: string | undefined;
    /** The name that the service's certificate must have; empty: the host of the URL. */
    server_name?: string | undefined;
  } | undefined;
  /** Sent as transform_id, lookup_id, sink_id or source_id; empty: "<pipeline_id>/<stage_id>". */
  name?: string | undefined;
  /** How calls are balanced between replicas; unspecified: least connections. */
  load_balance?: "round_robin" | "least_connections" | "weighted_random" | "consistent_hash" | "partition" | undefined;
  /** For a source: the number of its partitions, which the routers then share. 0: one router pulls all. */
  partitions?: number | `\${${string}}` | undefined;
};

/** One connector with its options, or only its name. */
export type PipelineConnector = {
  /** Inserts rows into a ClickHouse table. */
  clickhouse?: {
    /** The URL of the HTTP port. */
    url: string;
    /** Further headers of each request. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    headers?: { [name: string]: string } | undefined;
    /** Certificates for a URL with `https://`. */
    tls?: {
      /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
      ca?: string | undefined;
      /** The client's certificate, as PEM text. */
      cert?: string | undefined;
      /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      key?: string | undefined;
    } | undefined;
    /** The user for basic authentication. */
    username?: string | undefined;
    /** The password of the user. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    password?: string | undefined;
    /** Compresses the body of each request, and sets `Content-Encoding`. */
    compression?: "gzip" | "zstd" | undefined;
    /** The database of the table. @default "default" */
    database?: string | undefined;
    /** An existing table. It can have placeholders: `orders_{{json.country}}`. Default: required; for a mirror `{{schema}}_{{table}}`. */
    table?: string | undefined;
    /** Keeps a copy of all tables of a source with `existing_rows: true`. @default false */
    mirror?: boolean | undefined;
    /** Lets a mirror take over a table that has rows. It removes the rows that the source lacks. @default false */
    replace_rows?: boolean | undefined;
    /** Lets a mirror create columns of text for `numeric` without a precision, and for each key that is no integer or UUID. They keep the spelling of the source. @default false */
    keep_text?: boolean | undefined;
    /** The value of each column: `{ total: json.order.total, at: event_time, body: text }`. Default: the fields of the payload. */
    columns?: { [name: string]: string } | undefined;
    /** A `String` column that gets the idempotency key. */
    id_column?: string | undefined;
    /** What happens to a record that has a field without a column. Default: a wait or a dead letter, by the source. */
    unknown_fields?: "ignore" | "dead_letter" | undefined;
    /** Under `once`: `false` adds to a target with data. Default: refuses a run that would repeat or lack rows. */
    require_empty?: boolean | undefined;
    /** Settings of the queries: `{ insert_quorum: 2 }`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    settings?: { [name: string]: string | number | boolean } | undefined;
  } | undefined;
  /** Stores documents in Elasticsearch or OpenSearch. */
  elasticsearch?: {
    /** The URL of a node or a load balancer. */
    url: string;
    /** Such as `{ Authorization: "ApiKey ${env:ES_KEY}" }`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    headers?: { [name: string]: string } | undefined;
    /** Certificates for a URL with `https://`. */
    tls?: {
      /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
      ca?: string | undefined;
      /** The client's certificate, as PEM text. */
      cert?: string | undefined;
      /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      key?: string | undefined;
    } | undefined;
    /** The user for basic authentication. */
    username?: string | undefined;
    /** The password of the user. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    password?: string | undefined;
    /** Compresses the body of each request, and sets `Content-Encoding`. */
    compression?: "gzip" | undefined;
    /** An index, alias or data stream. It can have placeholders: `logs-{{date}}`. Default: required; for a mirror `{{schema}}.{{table}}`. */
    index?: string | undefined;
    /** Keeps a copy of all tables of a source with `existing_rows: true`. @default false */
    mirror?: boolean | undefined;
    /** Lets a mirror take over a table that has rows. It removes the rows that the source lacks. @default false */
    replace_rows?: boolean | undefined;
    /** The document's id, such as `json.id`, `key` or `metadata.order`. Default: a digest of the idempotency key. */
    id?: string | undefined;
    /** What to do if the id exists. A data stream needs `nothing`. Default: `replace` with `id`, else `nothing`. */
    on_conflict?: "nothing" | "replace" | undefined;
    /** With `replace`, each write has an external version, so the server refuses a late one. @default true */
    versions?: boolean | undefined;
    /** An ingest pipeline. */
    pipeline?: string | undefined;
    /** With `delete`, a tombstone of Kafka deletes the document with its key. It needs `id`. @default "dead_letter" */
    tombstones?: "dead_letter" | "delete" | undefined;
    /** What happens to a record that a data stream does not index, but keeps in its failure store. Set `warn` if you repair such documents there. @default "dead_letter" */
    failure_store?: "dead_letter" | "warn" | undefined;
  } | undefined;
  /** Stores documents in Elasticsearch or OpenSearch. */
  opensearch?: {
    /** The URL of a node or a load balancer. */
    url: string;
    /** Such as `{ Authorization: "ApiKey ${env:ES_KEY}" }`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    headers?: { [name: string]: string } | undefined;
    /** Certificates for a URL with `https://`. */
    tls?: {
      /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
      ca?: string | undefined;
      /** The client's certificate, as PEM text. */
      cert?: string | undefined;
      /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      key?: string | undefined;
    } | undefined;
    /** The user for basic authentication. */
    username?: string | undefined;
    /** The password of the user. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    password?: string | undefined;
    /** Compresses the body of each request, and sets `Content-Encoding`. */
    compression?: "gzip" | undefined;
    /** An index, alias or data stream. It can have placeholders: `logs-{{date}}`. Default: required; for a mirror `{{schema}}.{{table}}`. */
    index?: string | undefined;
    /** Keeps a copy of all tables of a source with `existing_rows: true`. @default false */
    mirror?: boolean | undefined;
    /** Lets a mirror take over a table that has rows. It removes the rows that the source lacks. @default false */
    replace_rows?: boolean | undefined;
    /** The document's id, such as `json.id`, `key` or `metadata.order`. Default: a digest of the idempotency key. */
    id?: string | undefined;
    /** What to do if the id exists. A data stream needs `nothing`. Default: `replace` with `id`, else `nothing`. */
    on_conflict?: "nothing" | "replace" | undefined;
    /** With `replace`, each write has an external version, so the server refuses a late one. @default true */
    versions?: boolean | undefined;
    /** An ingest pipeline. */
    pipeline?: string | undefined;
    /** With `delete`, a tombstone of Kafka deletes the document with its key. It needs `id`. @default "dead_letter" */
    tombstones?: "dead_letter" | "delete" | undefined;
    /** What happens to a record that a data stream does not index, but keeps in its failure store. Set `warn` if you repair such documents there. @default "dead_letter" */
    failure_store?: "dead_letter" | "warn" | undefined;
  } | undefined;
  /** Follows files or reads them once, and writes files. */
  file?: {
    /** A file, or a folder with all files below it. `*` stands for any text in a name, and `**\/` for any folders. Neither matches a hidden name. Under `once`, it can be a pipe or URL. */
    path: string;
    /** Patterns of files and folders to leave out, such as `*.tmp` or `pods/kube-system_*`. A relative pattern matches the end of a path. */
    exclude?: ReadonlyArray<string> | undefined;
    /** `true` waits for new lines and files. `false` reads what is new when the stage starts, and nothing later. @default false */
    follow?: boolean | undefined;
    /** `end` skips the lines that exist at the first start. Later files are read from their beginning. @default "beginning" */
    start?: "beginning" | "end" | undefined;
    /** A last line without a line end is taken after this time without a change, such as `5s`. Default: when the file looks finished. */
    last_line_after?: string | undefined;
    /** Joins the lines of an event, such as a stack trace, into one record. */
    multiline?: {
      /** An RE2 expression for the lines that begin an event, such as `^\d{4}-`. */
      first_line?: string | undefined;
      /** In place of `first_line`: an expression for the lines that continue an event, such as `^\s`. */
      next_line?: string | undefined;
      /** An event ends after this time without a further line. @default "2s" */
      timeout?: string | undefined;
    } | undefined;
    /** Removes a file when all its records are settled. Default: files stay. */
    when_done?: {
      /** `true` deletes the file. @default false */
      delete?: boolean | undefined;
      /** In place of `delete`: a folder on the same file system that gets the file. */
      move_to?: string | undefined;
      /** The file must not have changed for this time. @default "5s" */
      after?: string | undefined;
    } | undefined;
    /** For a URL: headers such as `Authorization`. No other origin gets them. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    headers?: { [name: string]: string } | undefined;
    /** For a URL: `all` also reads its next pages. Default: `all`, but the run fails if rows may be missing. */
    pages?: "all" | "first" | undefined;
    /** For a URL: the columns that an error in JSON must fit to be data, or `*` for any. `copy` sets them. */
    target_columns?: ReadonlyArray<string> | undefined;
    /** Under `once`: reads these tables of a folder, a workbook or a JSON document, such as `["*"]`. Default: all rows are one table. */
    tables?: ReadonlyArray<string> | undefined;
    /** Adds each folder such as `year=2026` to the records as a field. Default: on, but an older target gets no new column. */
    folder_columns?: boolean | undefined;
    /** Also reads the markers and leftovers of Spark and similar tools, and ignores the logs of tables. @default false */
    all_files?: boolean | undefined;
    /** Under `once`, the run fails if nothing matches. Default: only for a name without `*`. */
    require_files?: boolean | undefined;
    /** The types that the target has already, by the name of the column, or as `TABLE.COLUMN` in a set of tables. `copy --append` sets them. */
    target_types?: { [name: string]: string } | undefined;
    /** `types: auto` leaves the values of JSON and of a database as they are. `copy` sets it for a target that holds any value. Default: `false`. */
    keep_values?: boolean | undefined;
    /** `{"user":{"id":7}}` in JSON becomes `{"user__id":7}` before `types` applies. A row stays nested if two fields would get one name. Default: `false`. */
    flatten?: boolean | undefined;
    /** The format of the files. With `auto`, their content decides. `container` reads the logs of containers. Default: by the name, or by the first bytes for `avro`, `parquet` and `xlsx`. */
    format?: "json" | "jsonl" | "csv" | "tsv" | "text" | "avro" | "parquet" | "xlsx" | "auto" | "container" | undefined;
    /** Such as `windows-1252`, `shift_jis` or `gb18030`. A byte order mark overrides it. Default: `utf-8`. */
    encoding?: string | undefined;
    /** Lines to skip at the start. With 0, a title is detected. @default 0 */
    skip_lines?: number | `\${${string}}` | undefined;
    /** Comma, semicolon, tab, bar and Excel's `sep=` are detected. With `columns` the default is a comma. `tsv` has tabs. Default: by the header. */
    delimiter?: string | undefined;
    /** How a quoted CSV field spells a quote: `""`, or also `\"` as in Spark. Default: by the rows. */
    quote_escape?: "quote" | "backslash" | undefined;
    /** The names, for CSV, TSV or a sheet without a header. Default: the header. */
    columns?: ReadonlyArray<string> | undefined;
    /** The header may look like data, as `city,0` does. Default: `false`. */
    trust_header?: boolean | undefined;
    /** A row of CSV or TSV may have fewer fields than the header. Its last columns are then NULL. Default: `false`. */
    short_rows?: boolean | undefined;
    /** The array of records inside a JSON document, such as `data.items`. The format is then `json`. */
    records_at?: string | undefined;
    /** Gives cells real types: `auto`, `infer`, or a type for each column, such as `{ id: integer }`. Default: by the next stages. */
    types?: { [name: string]: {
      /** The type of the column. @default "infer" */
      type?: string | undefined;
      /** The form of a date or a time, such as `%d.%m.%Y`. Default: ISO 8601. */
      format?: string | undefined;
      /** The `format` of a `timestamptz` has no `%z`, and means UTC. Default: `false`. */
      utc?: boolean | undefined;
      /** Numbers look like `1,5`. Default: `false`. */
      decimal_comma?: boolean | undefined;
      /** The comma, point, space or apostrophe between groups of three digits. */
      thousands?: string | undefined;
      /** The sign or word beside each number, such as `%`. */
      unit?: string | undefined;
      /** `(5)`, `5-` and `−5` are negative. Default: `false`. */
      accounting?: boolean | undefined;
      /** The texts that mean NULL, such as `[NA]`. */
      nulls?: ReadonlyArray<string | number> | undefined;
      /** In a column of text, an empty cell without quotes is the empty text. Default: `false`. */
      keep_empty?: boolean | undefined;
    } | string } | string | undefined;
    /** The sheet of a workbook. `*` stands for any text, so `"*"` reads all sheets. Default: the only sheet with data. */
    sheet?: string | undefined;
    /** Patterns of the files in a zip to read, such as `["*.csv"]`. Default: all data files. */
    members?: ReadonlyArray<string> | undefined;
    /** Gives Avro's `uuid` on `fixed`, `duration` and `big-decimal` as Base64, for a target that has them as bytes. Default: `false`. */
    avro_base64?: boolean | undefined;
    /** The type of all records. Default: empty. */
    record_type?: string | undefined;
    /** What happens if the server no longer has unread data. With `stop`, the source waits for `conveyor gaps accept`. Some gaps, such as those of a mirror, stop it by default. Default: `continue`. */
    on_gap?: "stop" | "continue" | undefined;
  } | {
    /** Each batch becomes a new file in this folder. Set either `folder` or `path`. Both can have placeholders. */
    folder?: string | undefined;
    /** Each batch is appended to this file, which may be rotated. It can be one Parquet file. */
    path?: string | undefined;
    /** The format of the files. Default: `jsonl`, or by the name in `path`. */
    format?: "jsonl" | "csv" | "tsv" | "text" | "avro" | "parquet" | undefined;
    /** Compresses each new file in a folder or prefix, or the pages of `parquet`. `snappy` is only for `parquet`. Default: none; `zstd` for `parquet`. */
    compression?: "gzip" | "zstd" | "snappy" | undefined;
    /** The same as `compression: gzip`. @default false */
    gzip?: boolean | undefined;
    /** `utf-8-bom` adds the byte order mark that Excel needs. @default "utf-8" */
    encoding?: "utf-8" | "utf-8-bom" | undefined;
    /** The character between CSV fields. Default: `,`, or a tab for `tsv`. */
    delimiter?: string | undefined;
    /** For `csv` and `tsv`: the fields to write, such as `[id, customer.name]`. Default: all; `http` needs them. */
    columns?: ReadonlyArray<string> | undefined;
    /** Puts `'` before a CSV field that a spreadsheet would run as a formula. @default true */
    escape_formulas?: boolean | undefined;
    /** The Avro schema of the rows. Required for `avro`. Default: inferred for `parquet`. */
    value_schema?: {
      /** A file with the schema, which each router reads when the stage starts. */
      file?: string | undefined;
      /** The schema itself, in place of `file`. */
      text?: string | undefined;
      /** For `parquet`: a registry that has the schema. */
      registry?: {
        /** The URL of a registry with Confluent's interface. */
        url: string;
        /** Such as `{ Authorization: "Bearer ${env:TOKEN}" }`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
        headers?: { [name: string]: string } | undefined;
        /** Certificates for a URL with `https://`. */
        tls?: {
          /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
          ca?: string | undefined;
          /** The client's certificate, as PEM text. */
          cert?: string | undefined;
          /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
          key?: string | undefined;
        } | undefined;
        /** The user for basic authentication. */
        username?: string | undefined;
        /** The password of the user. Write this secret as `${env:NAME}` or `${file:PATH}`. */
        password?: string | undefined;
      } | undefined;
      /** The subject in `registry`, such as `orders-value`. */
      subject?: string | undefined;
      /** For `parquet`: `uuid` on `fixed`, `duration` and `big-decimal` are columns of bytes, for a folder that has them so. Default: false. */
      base64?: boolean | undefined;
      /** A sink takes the first branch of an Avro union that fits, also if several records fit. Default: false. */
      first_branch?: boolean | undefined;
    } | undefined;
    /** Folders as Hive names them, such as `[date, json.country]`. */
    partition_by?: ReadonlyArray<string> | undefined;
    /** For `parquet`: replaces small files by large ones. */
    merge?: {
      /** Files are merged when they have this size together. @default 67108864 */
      bytes?: number | `\${${string}}` | undefined;
      /** They are also merged when the first has this age. @default "15m" */
      after?: string | undefined;
    } | undefined;
    /** Only for `parquet`. Gives new columns the most useful type. With `false`, CSV cells and the dates of JSON stay text, also empty cells. @default true */
    infer_types?: boolean | undefined;
    /** Only for `parquet`. `true` refuses a record that would turn a column of the target into text. `false` lets each column become text. Default: refuses it if earlier values could change. */
    keep_types?: boolean | undefined;
    /** For `parquet`: gives the sink's earlier files the new columns. Default: on, if the sink began the folder and it has at most 1 GiB. */
    rewrite?: boolean | undefined;
    /** For `parquet`: the files of a new folder also have the fields of `partition_by`, for readers that ignore the names of folders. pyarrow refuses that. @default false */
    keep_partition_fields?: boolean | undefined;
    /** Replaces the files at the end of a run of `once`. @default false */
    replace?: boolean | undefined;
    /** Under `once`: refuses a target with data, and writes all records or none. `false` adds to any target, also at a router. Default: refuses a run that would repeat or lack rows. */
    require_empty?: boolean | undefined;
  } | undefined;
  /** Makes records from a template. */
  generate?: {
    /** Records a second. @default 1 */
    rate?: number | `\${${string}}` | undefined;
    /** Records in all, over restarts and updates. Default: no end. */
    count?: number | `\${${string}}` | undefined;
    /** The payload, with `{{n}}`, `{{time}}`, `{{uuid}}` and `{{random}}` (0 to 999). @default "{\"n\":{{n}},\"time\":\"{{time}}\"}" */
    template?: string | undefined;
    /** The key, with the placeholders of `template`. */
    key?: string | undefined;
    /** The type of all records. Default: empty. */
    record_type?: string | undefined;
    /** What happens if the server no longer has unread data. With `stop`, the source waits for `conveyor gaps accept`. Some gaps, such as those of a mirror, stop it by default. Default: `continue`. */
    on_gap?: "stop" | "continue" | undefined;
  } | undefined;
  /** Receives webhooks, and sends requests to a URL. */
  http?: {
    /** The `host:port`. Each router of a cluster listens on it. `0.0.0.0` takes IPv6 too. */
    listen: string;
    /** Requests need `Authorization: Bearer TOKEN`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    token?: string | undefined;
    /** Turns TLS on. */
    tls?: {
      /** The server's certificate, as PEM text. */
      cert: string;
      /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      key: string;
    } | undefined;
    /** The largest request body, compressed and decompressed. @default 4194304 */
    max_bytes?: number | `\${${string}}` | undefined;
    /** Requests need a Basic login with this user, or else `token`. */
    username?: string | undefined;
    /** The password of the Basic login. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    password?: string | undefined;
    /** The only path that is accepted. Default: any. */
    path?: string | undefined;
    /** Requests need a signature of their body. */
    signature?: {
      /** The kind of signature. `standard` is Standard Webhooks. @default "hmac" */
      scheme?: "hmac" | "stripe" | "slack" | "standard" | undefined;
      /** The header with the signature, for `hmac`. */
      header?: string | undefined;
      /** The key, as the other side shows it. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      secret: string;
      /** Further keys, while a key is replaced. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      other_secrets?: ReadonlyArray<string> | undefined;
      /** How far the signed time may be from the router's clock. Default: `5m`. */
      max_age?: string | undefined;
    } | undefined;
    /** Requests with the same value of this header and the same path get the same idempotency keys. @default "Idempotency-Key" */
    id_header?: string | undefined;
    /** A request with a known id is a repeat only if its body is the same too. Set `true` for a sender that reuses ids, and `false` for one whose retries differ. Default: `false` for the id of a signed event, else `true`. */
    id_with_body?: boolean | undefined;
    /** Headers to copy into the metadata, in lower case. */
    keep_headers?: ReadonlyArray<string> | undefined;
    /** Fields of the query to copy into the metadata. Default: all that do not look secret. */
    keep_query?: ReadonlyArray<string> | undefined;
    /** Lets requests that keep coming collect for 30 to 200 ms, unless their senders wait for each answer. @default true */
    collect?: boolean | undefined;
    /** With `raw`, the body is one record. With `json`, each value or element of an array is one. Default: by `Content-Type`. */
    format?: "raw" | "json" | "form" | "jsonl" | "csv" | "tsv" | "text" | undefined;
    /** Such as `windows-1252`, `shift_jis` or `gb18030`. A byte order mark overrides it. Default: `utf-8`. */
    encoding?: string | undefined;
    /** Lines to skip at the start. With 0, a title is detected. @default 0 */
    skip_lines?: number | `\${${string}}` | undefined;
    /** Comma, semicolon, tab, bar and Excel's `sep=` are detected. With `columns` the default is a comma. `tsv` has tabs. Default: by the header. */
    delimiter?: string | undefined;
    /** How a quoted CSV field spells a quote: `""`, or also `\"` as in Spark. Default: by the rows. */
    quote_escape?: "quote" | "backslash" | undefined;
    /** The names, for CSV, TSV or a sheet without a header. Default: the header. */
    columns?: ReadonlyArray<string> | undefined;
    /** The header may look like data, as `city,0` does. Default: `false`. */
    trust_header?: boolean | undefined;
    /** A row of CSV or TSV may have fewer fields than the header. Its last columns are then NULL. Default: `false`. */
    short_rows?: boolean | undefined;
    /** The array of records inside a JSON document, such as `data.items`. The format is then `json`. */
    records_at?: string | undefined;
    /** Gives cells real types: `auto`, `infer`, or a type for each column, such as `{ id: integer }`. Default: by the next stages. */
    types?: { [name: string]: {
      /** The type of the column. @default "infer" */
      type?: string | undefined;
      /** The form of a date or a time, such as `%d.%m.%Y`. Default: ISO 8601. */
      format?: string | undefined;
      /** The `format` of a `timestamptz` has no `%z`, and means UTC. Default: `false`. */
      utc?: boolean | undefined;
      /** Numbers look like `1,5`. Default: `false`. */
      decimal_comma?: boolean | undefined;
      /** The comma, point, space or apostrophe between groups of three digits. */
      thousands?: string | undefined;
      /** The sign or word beside each number, such as `%`. */
      unit?: string | undefined;
      /** `(5)`, `5-` and `−5` are negative. Default: `false`. */
      accounting?: boolean | undefined;
      /** The texts that mean NULL, such as `[NA]`. */
      nulls?: ReadonlyArray<string | number> | undefined;
      /** In a column of text, an empty cell without quotes is the empty text. Default: `false`. */
      keep_empty?: boolean | undefined;
    } | string } | string | undefined;
    /** Has no effect on `http`. Default: none. */
    sheet?: string | undefined;
    /** Has no effect on `http`. Default: none. */
    members?: ReadonlyArray<string> | undefined;
    /** Has no effect on `http`. Default: none. */
    avro_base64?: boolean | undefined;
    /** The type of all records. Default: empty. */
    record_type?: string | undefined;
    /** Values have Confluent's framing, with the id of their schema. It needs `format: raw`. */
    registry?: {
      /** The URL of a registry with Confluent's interface. */
      url: string;
      /** Such as `{ Authorization: "Bearer ${env:TOKEN}" }`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      headers?: { [name: string]: string } | undefined;
      /** Certificates for a URL with `https://`. */
      tls?: {
        /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
        ca?: string | undefined;
        /** The client's certificate, as PEM text. */
        cert?: string | undefined;
        /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
        key?: string | undefined;
      } | undefined;
      /** The user for basic authentication. */
      username?: string | undefined;
      /** The password of the user. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      password?: string | undefined;
      /** The names of rules that cause no refusal. */
      ignore_rules?: ReadonlyArray<string> | undefined;
    } | undefined;
    /** The schema of the values. It needs `format: raw`. */
    value_schema?: {
      /** A file with the schema, which each router reads when the stage starts. */
      file?: string | undefined;
      /** The schema itself, in place of `file`. */
      text?: string | undefined;
      /** The language of `file` or `text`. Default: `protobuf` for `.proto`, `json` for `.json`, else `avro`. */
      type?: "avro" | "protobuf" | "json" | undefined;
      /** The type of a Protobuf schema to use. Default: for a sink with a registry the type of the record, else the first. */
      message?: string | undefined;
      /** The subject in the registry. Default: for a sink, `TOPIC-value` or `TOPIC-key`. */
      subject?: string | undefined;
      /** The version of the subject. Default: the latest. */
      version?: number | `\${${string}}` | undefined;
      /** Avro's `uuid` on `fixed`, `duration` and `big-decimal` are Base64, for a target that has them as bytes. Default: `false`. */
      base64?: boolean | undefined;
      /** A sink takes the first branch of an Avro union that fits, also if several records fit. Default: false. */
      first_branch?: boolean | undefined;
      /** A source gives `Any` and `FieldMask` as Protobuf's JSON mapping does. Default: false. */
      unpack?: boolean | undefined;
    } | undefined;
  } | {
    /** The URL that gets the requests. */
    url: string;
    /** Such as `{ Authorization: "Bearer ${env:TOKEN}" }`. `raw` is sent as `application/json` unless `Content-Type` is set. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    headers?: { [name: string]: string } | undefined;
    /** Certificates for a URL with `https://`. */
    tls?: {
      /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
      ca?: string | undefined;
      /** The client's certificate, as PEM text. */
      cert?: string | undefined;
      /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      key?: string | undefined;
    } | undefined;
    /** `apply` sends `GET` with the sink's login to this path of the same server, and needs a status of success. */
    check_path?: string | undefined;
    /** The user for basic authentication. */
    username?: string | undefined;
    /** The password of the user. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    password?: string | undefined;
    /** Logs in with tokens for OAuth client credentials. */
    oauth?: {
      /** The URL that issues the tokens. */
      token_url: string;
      /** The id of the client. */
      client_id: string;
      /** The secret of the client. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      client_secret: string;
      /** The scopes to ask for, with spaces between them. */
      scope?: string | undefined;
      /** Further fields of the request for a token, such as `audience`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      parameters?: { [name: string]: string } | undefined;
      /** Where the request for a token has the id and the secret. @default "header" */
      credentials_in?: "header" | "body" | undefined;
      /** Certificates for a `token_url` with `https://`. */
      tls?: {
        /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
        ca?: string | undefined;
        /** The client's certificate, as PEM text. */
        cert?: string | undefined;
        /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
        key?: string | undefined;
      } | undefined;
    } | undefined;
    /** Signs each request. */
    signature?: {
      /** The kind of signature. `standard` is Standard Webhooks. */
      scheme: "hmac" | "stripe" | "slack" | "standard";
      /** The header with the signature, for `hmac`. */
      header?: string | undefined;
      /** The key, as the other side shows it. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      secret: string;
      /** Further keys, while a key is replaced. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      other_secrets?: ReadonlyArray<string> | undefined;
    } | undefined;
    /** Compresses the body of each request, and sets `Content-Encoding`. */
    compression?: "gzip" | "zstd" | undefined;
    /** The method of the requests. @default "POST" */
    method?: "POST" | "PUT" | "PATCH" | undefined;
    /** `raw` makes a request for each payload, and the others for each batch. `json` is an array. @default "raw" */
    format?: "raw" | "json" | "jsonl" | "csv" | "tsv" | "text" | undefined;
    /** Statuses that settle the records, whatever the body says. */
    stored_statuses?: ReadonlyArray<number | `\${${string}}`> | undefined;
    /** Further statuses that make a dead letter at once. */
    dead_letter_statuses?: ReadonlyArray<number | `\${${string}}`> | undefined;
    /** `raw` requests at a time, in no order. To keep the order of each key, use the stage's `parallelism`. @default 1 */
    concurrency?: number | `\${${string}}` | undefined;
    /** `utf-8-bom` adds the byte order mark that Excel needs. @default "utf-8" */
    encoding?: "utf-8" | "utf-8-bom" | undefined;
    /** The character between CSV fields. Default: `,`, or a tab for `tsv`. */
    delimiter?: string | undefined;
    /** For `csv` and `tsv`: the fields to write, such as `[id, customer.name]`. Default: all; `http` needs them. */
    columns?: ReadonlyArray<string> | undefined;
    /** Puts `'` before a CSV field that a spreadsheet would run as a formula. @default true */
    escape_formulas?: boolean | undefined;
    /** Values have Confluent's framing, with the id of their schema. It needs `format: raw`. */
    registry?: {
      /** The URL of a registry with Confluent's interface. */
      url: string;
      /** Such as `{ Authorization: "Bearer ${env:TOKEN}" }`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      headers?: { [name: string]: string } | undefined;
      /** Certificates for a URL with `https://`. */
      tls?: {
        /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
        ca?: string | undefined;
        /** The client's certificate, as PEM text. */
        cert?: string | undefined;
        /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
        key?: string | undefined;
      } | undefined;
      /** The user for basic authentication. */
      username?: string | undefined;
      /** The password of the user. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      password?: string | undefined;
      /** The names of rules that cause no refusal. */
      ignore_rules?: ReadonlyArray<string> | undefined;
    } | undefined;
    /** The schema of the values. It needs `format: raw`. */
    value_schema?: {
      /** A file with the schema, which each router reads when the stage starts. */
      file?: string | undefined;
      /** The schema itself, in place of `file`. */
      text?: string | undefined;
      /** The language of `file` or `text`. Default: `protobuf` for `.proto`, `json` for `.json`, else `avro`. */
      type?: "avro" | "protobuf" | "json" | undefined;
      /** The type of a Protobuf schema to use. Default: for a sink with a registry the type of the record, else the first. */
      message?: string | undefined;
      /** The subject in the registry. Default: for a sink, `TOPIC-value` or `TOPIC-key`. */
      subject?: string | undefined;
      /** The version of the subject. Default: the latest. */
      version?: number | `\${${string}}` | undefined;
      /** Avro's `uuid` on `fixed`, `duration` and `big-decimal` are Base64, for a target that has them as bytes. Default: `false`. */
      base64?: boolean | undefined;
      /** A sink takes the first branch of an Avro union that fits, also if several records fit. Default: false. */
      first_branch?: boolean | undefined;
      /** A source gives `Any` and `FieldMask` as Protobuf's JSON mapping does. Default: false. */
      unpack?: boolean | undefined;
    } | undefined;
  } | undefined;
  /** Reads and writes Kafka topics. */
  kafka?: {
    /** The `host:port` of brokers. One of them must answer. */
    brokers: ReadonlyArray<string>;
    /** Turns TLS on. `{}` is enough. Default: no TLS. */
    tls?: {
      /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
      ca?: string | undefined;
      /** The client's certificate, as PEM text. */
      cert?: string | undefined;
      /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      key?: string | undefined;
    } | undefined;
    /** With `false`, any certificate that `tls.ca` has signed is accepted, as Heroku needs. @default true */
    verify_hostname?: boolean | undefined;
    /** A login with a password. Default: no login. */
    sasl?: {
      /** The mechanism of the login. */
      mechanism: "PLAIN" | "SCRAM-SHA-256" | "SCRAM-SHA-512";
      /** The user to log in as. */
      username: string;
      /** The password of the user. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      password: string;
    } | undefined;
    /** Logs in with tokens for OAuth client credentials. */
    oauth?: {
      /** The URL that issues the tokens. */
      token_url: string;
      /** The id of the client. */
      client_id: string;
      /** The secret of the client. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      client_secret: string;
      /** The scopes to ask for, with spaces between them. */
      scope?: string | undefined;
      /** Further fields of the request for a token, such as `audience`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      parameters?: { [name: string]: string } | undefined;
      /** Where the request for a token has the id and the secret. @default "header" */
      credentials_in?: "header" | "body" | undefined;
      /** Certificates for a `token_url` with `https://`. */
      tls?: {
        /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
        ca?: string | undefined;
        /** The client's certificate, as PEM text. */
        cert?: string | undefined;
        /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
        key?: string | undefined;
      } | undefined;
    } | undefined;
    /** What the broker gets with each token, such as `logicalCluster`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    oauth_extensions?: { [name: string]: string } | undefined;
    /** Logs in to Amazon MSK with keys or a role. */
    msk_iam?: {
      /** The region of the cluster. */
      region: string;
      /** The id of the access key. */
      access_key_id?: string | undefined;
      /** The secret of the access key. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      secret_access_key?: string | undefined;
      /** For temporary keys, which are not renewed. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      session_token?: string | undefined;
      /** In place of keys: a role for an OpenID Connect token. */
      web_identity?: {
        /** The role to assume. */
        role_arn: string;
        /** The file with the identity token. */
        token_file: string;
        /** The URL of the token service. Default: Amazon's, by `region`. */
        sts_url?: string | undefined;
      } | undefined;
      /** In place of keys: the role of an ECS task or an EKS pod. */
      container_credentials?: {
        /** The endpoint that has the credentials. */
        url: string;
        /** The header `Authorization`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
        token?: string | undefined;
        /** A file with `token`. */
        token_file?: string | undefined;
      } | undefined;
    } | undefined;
    /** The name of the topic. Default: required without `topics`. */
    topic?: string | undefined;
    /** In place of `topic`: names and patterns. `*` stands for any text. */
    topics?: ReadonlyArray<string> | undefined;
    /** Names and patterns that `topics` leaves out. */
    exclude?: ReadonlyArray<string> | undefined;
    /** A consumer group. A partition without a cursor starts at its offset, and the source commits to it. */
    group?: string | undefined;
    /** A partition without a cursor starts at this time: `"2026-01-31T08:00:00Z"`. Default: the oldest message. */
    since?: string | undefined;
    /** `skip` drops messages without a value. @default "keep" */
    tombstones?: "keep" | "skip" | undefined;
    /** Lets messages that keep coming collect for a moment. `false` costs CPU time. @default true */
    collect?: boolean | undefined;
    /** The type of all records. Default: empty. */
    record_type?: string | undefined;
    /** Values have Confluent's framing, with the id of their schema. */
    registry?: {
      /** The URL of a registry with Confluent's interface. */
      url: string;
      /** Such as `{ Authorization: "Bearer ${env:TOKEN}" }`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      headers?: { [name: string]: string } | undefined;
      /** Certificates for a URL with `https://`. */
      tls?: {
        /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
        ca?: string | undefined;
        /** The client's certificate, as PEM text. */
        cert?: string | undefined;
        /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
        key?: string | undefined;
      } | undefined;
      /** The user for basic authentication. */
      username?: string | undefined;
      /** The password of the user. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      password?: string | undefined;
      /** The names of rules that cause no refusal. */
      ignore_rules?: ReadonlyArray<string> | undefined;
    } | undefined;
    /** The schema of the values. */
    value_schema?: {
      /** A file with the schema, which each router reads when the stage starts. */
      file?: string | undefined;
      /** The schema itself, in place of `file`. */
      text?: string | undefined;
      /** The language of `file` or `text`. Default: `protobuf` for `.proto`, `json` for `.json`, else `avro`. */
      type?: "avro" | "protobuf" | "json" | undefined;
      /** The type of a Protobuf schema to use. Default: for a sink with a registry the type of the record, else the first. */
      message?: string | undefined;
      /** The subject in the registry. Default: for a sink, `TOPIC-value` or `TOPIC-key`. */
      subject?: string | undefined;
      /** The version of the subject. Default: the latest. */
      version?: number | `\${${string}}` | undefined;
      /** Avro's `uuid` on `fixed`, `duration` and `big-decimal` are Base64, for a target that has them as bytes. Default: `false`. */
      base64?: boolean | undefined;
      /** A sink takes the first branch of an Avro union that fits, also if several records fit. Default: false. */
      first_branch?: boolean | undefined;
      /** A source gives `Any` and `FieldMask` as Protobuf's JSON mapping does. Default: false. */
      unpack?: boolean | undefined;
    } | undefined;
    /** Keys have a schema too. It has the options of `value_schema`, and `{}` is enough with a registry. Default: keys are bytes. */
    key_schema?: {
      /** A file with the schema, which each router reads when the stage starts. */
      file?: string | undefined;
      /** The schema itself, in place of `file`. */
      text?: string | undefined;
      /** The language of `file` or `text`. Default: `protobuf` for `.proto`, `json` for `.json`, else `avro`. */
      type?: "avro" | "protobuf" | "json" | undefined;
      /** The type of a Protobuf schema to use. Default: for a sink with a registry the type of the record, else the first. */
      message?: string | undefined;
      /** The subject in the registry. Default: for a sink, `TOPIC-value` or `TOPIC-key`. */
      subject?: string | undefined;
      /** The version of the subject. Default: the latest. */
      version?: number | `\${${string}}` | undefined;
      /** Avro's `uuid` on `fixed`, `duration` and `big-decimal` are Base64, for a target that has them as bytes. Default: `false`. */
      base64?: boolean | undefined;
      /** A sink takes the first branch of an Avro union that fits, also if several records fit. Default: false. */
      first_branch?: boolean | undefined;
      /** A source gives `Any` and `FieldMask` as Protobuf's JSON mapping does. Default: false. */
      unpack?: boolean | undefined;
    } | undefined;
    /** What happens if the server no longer has unread data. With `stop`, the source waits for `conveyor gaps accept`. Some gaps, such as those of a mirror, stop it by default. Default: `continue`. */
    on_gap?: "stop" | "continue" | undefined;
  } | {
    /** The `host:port` of brokers. One of them must answer. */
    brokers: ReadonlyArray<string>;
    /** Turns TLS on. `{}` is enough. Default: no TLS. */
    tls?: {
      /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
      ca?: string | undefined;
      /** The client's certificate, as PEM text. */
      cert?: string | undefined;
      /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      key?: string | undefined;
    } | undefined;
    /** With `false`, any certificate that `tls.ca` has signed is accepted, as Heroku needs. @default true */
    verify_hostname?: boolean | undefined;
    /** A login with a password. Default: no login. */
    sasl?: {
      /** The mechanism of the login. */
      mechanism: "PLAIN" | "SCRAM-SHA-256" | "SCRAM-SHA-512";
      /** The user to log in as. */
      username: string;
      /** The password of the user. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      password: string;
    } | undefined;
    /** Logs in with tokens for OAuth client credentials. */
    oauth?: {
      /** The URL that issues the tokens. */
      token_url: string;
      /** The id of the client. */
      client_id: string;
      /** The secret of the client. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      client_secret: string;
      /** The scopes to ask for, with spaces between them. */
      scope?: string | undefined;
      /** Further fields of the request for a token, such as `audience`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      parameters?: { [name: string]: string } | undefined;
      /** Where the request for a token has the id and the secret. @default "header" */
      credentials_in?: "header" | "body" | undefined;
      /** Certificates for a `token_url` with `https://`. */
      tls?: {
        /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
        ca?: string | undefined;
        /** The client's certificate, as PEM text. */
        cert?: string | undefined;
        /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
        key?: string | undefined;
      } | undefined;
    } | undefined;
    /** What the broker gets with each token, such as `logicalCluster`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    oauth_extensions?: { [name: string]: string } | undefined;
    /** Logs in to Amazon MSK with keys or a role. */
    msk_iam?: {
      /** The region of the cluster. */
      region: string;
      /** The id of the access key. */
      access_key_id?: string | undefined;
      /** The secret of the access key. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      secret_access_key?: string | undefined;
      /** For temporary keys, which are not renewed. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      session_token?: string | undefined;
      /** In place of keys: a role for an OpenID Connect token. */
      web_identity?: {
        /** The role to assume. */
        role_arn: string;
        /** The file with the identity token. */
        token_file: string;
        /** The URL of the token service. Default: Amazon's, by `region`. */
        sts_url?: string | undefined;
      } | undefined;
      /** In place of keys: the role of an ECS task or an EKS pod. */
      container_credentials?: {
        /** The endpoint that has the credentials. */
        url: string;
        /** The header `Authorization`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
        token?: string | undefined;
        /** A file with `token`. */
        token_file?: string | undefined;
      } | undefined;
    } | undefined;
    /** The topic. It can have placeholders: `shop.{{json.kind}}`. Default: required; for a mirror `{{schema}}.{{table}}`. */
    topic?: string | undefined;
    /** The key of the message, such as `json.customer`. Default: the record's key. */
    key?: string | undefined;
    /** Records without a key stay `together` and in order, or go to all partitions in turn. @default "together" */
    keyless?: "together" | "spread" | undefined;
    /** The time of the message: `event_time`, `now`, or a part of the record such as `json.created_at`. Default: `event_time`, or `now` if that is older than the retention. */
    timestamp?: string | undefined;
    /** With `tombstone`, a record that is a delete loses its value. @default "message" */
    deletes?: "message" | "tombstone" | undefined;
    /** The compression of the messages. The source reads all of these. @default "none" */
    compression?: "none" | "gzip" | "snappy" | "lz4" | "zstd" | undefined;
    /** `false` is for clusters without idempotent producers, such as Confluent's Freight. A retry can then repeat messages. @default true */
    idempotent?: boolean | undefined;
    /** The name of a header for the idempotency key, in hex. */
    idempotency_header?: string | undefined;
    /** Keeps a copy of all tables of a source with `existing_rows: true`. @default false */
    mirror?: boolean | undefined;
    /** Lets a mirror take over a table that has rows. It removes the rows that the source lacks. @default false */
    replace_rows?: boolean | undefined;
    /** What a mirror's messages have around the row. @default "none" */
    envelope?: "none" | "debezium" | "debezium_with_schema" | undefined;
    /** With `omit`, a mirror sends no rows for a new column with a constant default. @default "copy" */
    constant_columns?: "copy" | "omit" | undefined;
    /** Values have Confluent's framing, with the id of their schema. */
    registry?: {
      /** The URL of a registry with Confluent's interface. */
      url: string;
      /** Such as `{ Authorization: "Bearer ${env:TOKEN}" }`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      headers?: { [name: string]: string } | undefined;
      /** Certificates for a URL with `https://`. */
      tls?: {
        /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
        ca?: string | undefined;
        /** The client's certificate, as PEM text. */
        cert?: string | undefined;
        /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
        key?: string | undefined;
      } | undefined;
      /** The user for basic authentication. */
      username?: string | undefined;
      /** The password of the user. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      password?: string | undefined;
      /** The names of rules that cause no refusal. */
      ignore_rules?: ReadonlyArray<string> | undefined;
    } | undefined;
    /** The schema of the values. */
    value_schema?: {
      /** A file with the schema, which each router reads when the stage starts. */
      file?: string | undefined;
      /** The schema itself, in place of `file`. */
      text?: string | undefined;
      /** The language of `file` or `text`. Default: `protobuf` for `.proto`, `json` for `.json`, else `avro`. */
      type?: "avro" | "protobuf" | "json" | undefined;
      /** The type of a Protobuf schema to use. Default: for a sink with a registry the type of the record, else the first. */
      message?: string | undefined;
      /** The subject in the registry. Default: for a sink, `TOPIC-value` or `TOPIC-key`. */
      subject?: string | undefined;
      /** The version of the subject. Default: the latest. */
      version?: number | `\${${string}}` | undefined;
      /** Avro's `uuid` on `fixed`, `duration` and `big-decimal` are Base64, for a target that has them as bytes. Default: `false`. */
      base64?: boolean | undefined;
      /** A sink takes the first branch of an Avro union that fits, also if several records fit. Default: false. */
      first_branch?: boolean | undefined;
      /** A source gives `Any` and `FieldMask` as Protobuf's JSON mapping does. Default: false. */
      unpack?: boolean | undefined;
    } | undefined;
    /** Keys have a schema too. It has the options of `value_schema`, and `{}` is enough with a registry. Default: keys are bytes. */
    key_schema?: {
      /** A file with the schema, which each router reads when the stage starts. */
      file?: string | undefined;
      /** The schema itself, in place of `file`. */
      text?: string | undefined;
      /** The language of `file` or `text`. Default: `protobuf` for `.proto`, `json` for `.json`, else `avro`. */
      type?: "avro" | "protobuf" | "json" | undefined;
      /** The type of a Protobuf schema to use. Default: for a sink with a registry the type of the record, else the first. */
      message?: string | undefined;
      /** The subject in the registry. Default: for a sink, `TOPIC-value` or `TOPIC-key`. */
      subject?: string | undefined;
      /** The version of the subject. Default: the latest. */
      version?: number | `\${${string}}` | undefined;
      /** Avro's `uuid` on `fixed`, `duration` and `big-decimal` are Base64, for a target that has them as bytes. Default: `false`. */
      base64?: boolean | undefined;
      /** A sink takes the first branch of an Avro union that fits, also if several records fit. Default: false. */
      first_branch?: boolean | undefined;
      /** A source gives `Any` and `FieldMask` as Protobuf's JSON mapping does. Default: false. */
      unpack?: boolean | undefined;
    } | undefined;
  } | undefined;
  /** Writes records to the router's log. */
  log?: {
    /** The level of the log lines. @default "info" */
    level?: "debug" | "info" | "warn" | "error" | undefined;
    /** A longer key or payload is cut. @default 1000 */
    max_bytes?: number | `\${${string}}` | undefined;
  } | undefined;
  /** Reads the changes of MySQL and MariaDB tables or the result of a query, writes rows, and looks them up. */
  mysql?: {
    /** `mysql://user:password@host:3306/database`, usually as `"${env:MYSQL_URL}"`. */
    url: string;
    /** Requires TLS and verifies the server. `{}` is enough. Default: by the URL's `ssl-mode`. */
    tls?: {
      /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
      ca?: string | undefined;
      /** The client's certificate, as PEM text. */
      cert?: string | undefined;
      /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      key?: string | undefined;
    } | undefined;
    /** The size of the pool that stages with the same `url`, `tls` and size share. Default: the URL's `connection_limit`, or 10. */
    max_connections?: number | `\${${string}}` | undefined;
    /** The tables whose changes are read. `*` stands for any text. A name without a database is in that of the URL. */
    tables?: ReadonlyArray<string> | undefined;
    /** Tables to leave out of `tables` or `snapshot`. */
    exclude?: ReadonlyArray<string> | undefined;
    /** What to do with tables that a foreign key changes. `copy` needs `existing_rows`. Default: by the target. */
    cascades?: "copy" | "ignore" | undefined;
    /** Also copies the rows that the tables have, for a mirror. @default false */
    existing_rows?: boolean | undefined;
    /** Columns that no record has, as `table.column` or `database.table.column`. It needs `existing_rows`. */
    exclude_columns?: ReadonlyArray<string> | undefined;
    /** New columns that are sent although they look like excluded ones. It needs `existing_rows`. */
    include_columns?: ReadonlyArray<string> | undefined;
    /** A `select`. Each row of its result becomes a record. */
    query?: string | undefined;
    /** The tables that `once` reads whole, in place of a `query`. `*` stands for any text. */
    snapshot?: ReadonlyArray<string> | undefined;
    /** The child tables and the tables of extensions that get a target of their own if `snapshot` matches them. */
    own_tables?: ReadonlyArray<string> | undefined;
    /** With `snapshot`, the tables that a sink creates get the types, constraints and indexes of their source. Default: `false`. */
    definitions?: boolean | undefined;
    /** A column of the result of `query` whose value grows with each change. The source then takes only new and changed rows. */
    cursor?: string | undefined;
    /** The columns that identify a row of `query`. They become the key of its record. `cursor` needs them. */
    key?: ReadonlyArray<string> | undefined;
    /** How often a router runs `query`. Default: `10s` with `cursor`, else only once. */
    every?: string | undefined;
    /** The times at which a router runs `query`, in place of `every`. */
    cron?: string | undefined;
    /** The time zone of `cron`, such as `Europe/Berlin`. Default: `UTC`. */
    time_zone?: string | undefined;
    /** With `cursor`: how far the source reads back for rows that commit late: a time, or a number of rows. Default: `5m` for a time, else `1000`. */
    overlap?: string | number | undefined;
    /** Types for the columns of `query` or `snapshot`: `auto`, or such as `{ price: decimal }`. Default: those of the database. */
    types?: { [name: string]: {
      /** The type of the column. @default "infer" */
      type?: string | undefined;
      /** The form of a date or a time, such as `%d.%m.%Y`. Default: ISO 8601. */
      format?: string | undefined;
      /** The `format` of a `timestamptz` has no `%z`, and means UTC. Default: `false`. */
      utc?: boolean | undefined;
      /** Numbers look like `1,5`. Default: `false`. */
      decimal_comma?: boolean | undefined;
      /** The comma, point, space or apostrophe between groups of three digits. */
      thousands?: string | undefined;
      /** The sign or word beside each number, such as `%`. */
      unit?: string | undefined;
      /** `(5)`, `5-` and `−5` are negative. Default: `false`. */
      accounting?: boolean | undefined;
      /** The texts that mean NULL, such as `[NA]`. */
      nulls?: ReadonlyArray<string | number> | undefined;
      /** In a column of text, an empty cell without quotes is the empty text. Default: `false`. */
      keep_empty?: boolean | undefined;
    } | string } | string | undefined;
    /** `types: auto` leaves the values of JSON and of a database as they are. `copy` sets it for a target that holds any value. Default: `false`. */
    keep_values?: boolean | undefined;
    /** What happens if the server no longer has unread data. With `stop`, the source waits for `conveyor gaps accept`. Some gaps, such as those of a mirror, stop it by default. Default: `continue`. */
    on_gap?: "stop" | "continue" | undefined;
  } | {
    /** `mysql://user:password@host:3306/database`, usually as `"${env:MYSQL_URL}"`. */
    url: string;
    /** Requires TLS and verifies the server. `{}` is enough. Default: by the URL's `ssl-mode`. */
    tls?: {
      /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
      ca?: string | undefined;
      /** The client's certificate, as PEM text. */
      cert?: string | undefined;
      /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      key?: string | undefined;
    } | undefined;
    /** The size of the pool that stages with the same `url`, `tls` and size share. Default: the URL's `connection_limit`, or 10. */
    max_connections?: number | `\${${string}}` | undefined;
    /** The table, or `database.table`. It can have placeholders: `orders_{{json.country}}`. */
    table: string;
    /** Creates a missing table and its schema, and adds a column for each new field. @default false */
    create?: boolean | undefined;
    /** Gives new columns the most useful type. With `false`, CSV cells and the dates of JSON stay text, also empty cells. @default true */
    infer_types?: boolean | undefined;
    /** `true` refuses a record that would turn a column of the target into text. `false` lets each column become text. Default: refuses it if earlier values could change. */
    keep_types?: boolean | undefined;
    /** The value of each column. Default: the payload's fields, by name. */
    columns?: { [name: string]: string } | undefined;
    /** If the row exists, `nothing` keeps it, `update` changes it, and `error` makes a dead letter. @default "error" */
    on_conflict?: "error" | "nothing" | "update" | undefined;
    /** The columns of the unique key for `on_conflict`, and the primary key for `create`. Default: by the table's unique keys. */
    key?: ReadonlyArray<string> | undefined;
    /** A column whose value grows with each change. `update` then keeps a row that is newer than the record. */
    version?: string | undefined;
    /** With `delete`, a tombstone of Kafka deletes the row with its key. It needs `on_conflict: update`. @default "dead_letter" */
    tombstones?: "dead_letter" | "delete" | undefined;
    /** What happens to a record that has a field without a column. Default: a wait or a dead letter, by the source; with `create` a new column. */
    unknown_fields?: "ignore" | "dead_letter" | undefined;
    /** Replaces the rows of the table at the end of a run of `once`. @default false */
    replace?: boolean | undefined;
    /** Under `once`: refuses a target with data, and writes all records or none. `false` adds to any target, also at a router. Default: refuses a run that would repeat or lack rows. */
    require_empty?: boolean | undefined;
    /** Keeps totals in the table, in place of the records. */
    aggregate?: {
      /** For each column: `count`, or `count`, `sum`, `min`, `max` or `avg` of a record part. */
      values: { [name: string]: string };
      /** The columns that make a group. */
      by?: { [name: string]: string } | undefined;
      /** Gives a group one row for each time window. */
      window?: {
        /** A divisor of an hour, such as `10s`, `5m` or `1h`, or else `1d`, `1w` or `1mo`. */
        size: string;
        /** The time of an event, as ISO 8601. */
        time: string;
        /** The unit of a time that is a number since 1970. */
        unit?: "s" | "ms" | "us" | "ns" | undefined;
        /** The time zone of all borders, and of times without an offset. @default "UTC" */
        zone?: string | undefined;
        /** A record whose window ended longer ago becomes a dead letter. The ledger forgets such windows. Default: never. */
        close_after?: string | undefined;
      } | undefined;
      /** The record parts that identify an event. */
      id: ReadonlyArray<string> | string;
    } | undefined;
  } | {
    /** `mysql://user:password@host:3306/database`, usually as `"${env:MYSQL_URL}"`. */
    url: string;
    /** Requires TLS and verifies the server. `{}` is enough. Default: by the URL's `ssl-mode`. */
    tls?: {
      /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
      ca?: string | undefined;
      /** The client's certificate, as PEM text. */
      cert?: string | undefined;
      /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      key?: string | undefined;
    } | undefined;
    /** The size of the pool that stages with the same `url`, `tls` and size share. Default: the URL's `connection_limit`, or 10. */
    max_connections?: number | `\${${string}}` | undefined;
    /** A `select` that finds at most one row. `$1`, `$2`, … are the values of `lookup.key_fields`. */
    query: string;
  } | undefined;
  /** Reads a NATS JetStream stream, and publishes to a subject. */
  nats?: {
    /** The `host:port` of each server. The connector dials no others. */
    servers: ReadonlyArray<string>;
    /** The user to log in as. */
    username?: string | undefined;
    /** The password of the user. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    password?: string | undefined;
    /** A login by token. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    token?: string | undefined;
    /** The text of a `.creds` file: `"${file:/run/secrets/nats.creds}"`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    credentials?: string | undefined;
    /** Requires TLS. `{}` is enough. Default: if the server offers it. */
    tls?: {
      /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
      ca?: string | undefined;
      /** The client's certificate, as PEM text. */
      cert?: string | undefined;
      /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      key?: string | undefined;
    } | undefined;
    /** The stream. Its retention must be `limits`. */
    stream: string;
    /** The type of all records. Default: the subject. */
    record_type?: string | undefined;
    /** Reads only these subjects. `*` and `>` are wildcards. @default ">" */
    subject?: string | undefined;
    /** Lets messages that keep coming collect for a moment. `false` costs CPU time. @default true */
    collect?: boolean | undefined;
    /** Values have Confluent's framing, with the id of their schema. */
    registry?: {
      /** The URL of a registry with Confluent's interface. */
      url: string;
      /** Such as `{ Authorization: "Bearer ${env:TOKEN}" }`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      headers?: { [name: string]: string } | undefined;
      /** Certificates for a URL with `https://`. */
      tls?: {
        /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
        ca?: string | undefined;
        /** The client's certificate, as PEM text. */
        cert?: string | undefined;
        /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
        key?: string | undefined;
      } | undefined;
      /** The user for basic authentication. */
      username?: string | undefined;
      /** The password of the user. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      password?: string | undefined;
      /** The names of rules that cause no refusal. */
      ignore_rules?: ReadonlyArray<string> | undefined;
    } | undefined;
    /** The schema of the values. */
    value_schema?: {
      /** A file with the schema, which each router reads when the stage starts. */
      file?: string | undefined;
      /** The schema itself, in place of `file`. */
      text?: string | undefined;
      /** The language of `file` or `text`. Default: `protobuf` for `.proto`, `json` for `.json`, else `avro`. */
      type?: "avro" | "protobuf" | "json" | undefined;
      /** The type of a Protobuf schema to use. Default: for a sink with a registry the type of the record, else the first. */
      message?: string | undefined;
      /** The subject in the registry. Default: for a sink, `TOPIC-value` or `TOPIC-key`. */
      subject?: string | undefined;
      /** The version of the subject. Default: the latest. */
      version?: number | `\${${string}}` | undefined;
      /** Avro's `uuid` on `fixed`, `duration` and `big-decimal` are Base64, for a target that has them as bytes. Default: `false`. */
      base64?: boolean | undefined;
      /** A sink takes the first branch of an Avro union that fits, also if several records fit. Default: false. */
      first_branch?: boolean | undefined;
      /** A source gives `Any` and `FieldMask` as Protobuf's JSON mapping does. Default: false. */
      unpack?: boolean | undefined;
    } | undefined;
    /** What happens if the server no longer has unread data. With `stop`, the source waits for `conveyor gaps accept`. Some gaps, such as those of a mirror, stop it by default. Default: `continue`. */
    on_gap?: "stop" | "continue" | undefined;
  } | {
    /** The `host:port` of each server. The connector dials no others. */
    servers: ReadonlyArray<string>;
    /** The user to log in as. */
    username?: string | undefined;
    /** The password of the user. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    password?: string | undefined;
    /** A login by token. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    token?: string | undefined;
    /** The text of a `.creds` file: `"${file:/run/secrets/nats.creds}"`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    credentials?: string | undefined;
    /** Requires TLS. `{}` is enough. Default: if the server offers it. */
    tls?: {
      /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
      ca?: string | undefined;
      /** The client's certificate, as PEM text. */
      cert?: string | undefined;
      /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      key?: string | undefined;
    } | undefined;
    /** The subject of the messages, which can have placeholders. A stream must have it. */
    subject: string;
    /** Follows `subject` after a dot: `type`, `json.country`. */
    subject_suffix?: string | undefined;
    /** Values have Confluent's framing, with the id of their schema. */
    registry?: {
      /** The URL of a registry with Confluent's interface. */
      url: string;
      /** Such as `{ Authorization: "Bearer ${env:TOKEN}" }`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      headers?: { [name: string]: string } | undefined;
      /** Certificates for a URL with `https://`. */
      tls?: {
        /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
        ca?: string | undefined;
        /** The client's certificate, as PEM text. */
        cert?: string | undefined;
        /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
        key?: string | undefined;
      } | undefined;
      /** The user for basic authentication. */
      username?: string | undefined;
      /** The password of the user. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      password?: string | undefined;
      /** The names of rules that cause no refusal. */
      ignore_rules?: ReadonlyArray<string> | undefined;
    } | undefined;
    /** The schema of the values. */
    value_schema?: {
      /** A file with the schema, which each router reads when the stage starts. */
      file?: string | undefined;
      /** The schema itself, in place of `file`. */
      text?: string | undefined;
      /** The language of `file` or `text`. Default: `protobuf` for `.proto`, `json` for `.json`, else `avro`. */
      type?: "avro" | "protobuf" | "json" | undefined;
      /** The type of a Protobuf schema to use. Default: for a sink with a registry the type of the record, else the first. */
      message?: string | undefined;
      /** The subject in the registry. Default: for a sink, `TOPIC-value` or `TOPIC-key`. */
      subject?: string | undefined;
      /** The version of the subject. Default: the latest. */
      version?: number | `\${${string}}` | undefined;
      /** Avro's `uuid` on `fixed`, `duration` and `big-decimal` are Base64, for a target that has them as bytes. Default: `false`. */
      base64?: boolean | undefined;
      /** A sink takes the first branch of an Avro union that fits, also if several records fit. Default: false. */
      first_branch?: boolean | undefined;
      /** A source gives `Any` and `FieldMask` as Protobuf's JSON mapping does. Default: false. */
      unpack?: boolean | undefined;
    } | undefined;
  } | undefined;
  /** Receives and sends OpenTelemetry logs, metrics and traces. */
  otlp?: {
    /** The `host:port`. Each router of a cluster listens on it. `0.0.0.0` takes IPv6 too. With `--connector-hosts`, use an IP address. */
    listen: string;
    /** Requests need `Authorization: Bearer TOKEN`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    token?: string | undefined;
    /** Turns TLS on. */
    tls?: {
      /** The server's certificate, as PEM text. */
      cert: string;
      /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      key: string;
    } | undefined;
    /** The largest request body, compressed and decompressed. @default 20971520 */
    max_bytes?: number | `\${${string}}` | undefined;
    /** `http` takes protobuf and JSON at `/v1/traces`, `/v1/metrics` and `/v1/logs`. @default "grpc" */
    protocol?: "grpc" | "http" | undefined;
    /** Makes one JSON record of each span, log record and data point. @default false */
    split?: boolean | undefined;
    /** Lets requests that keep coming collect for 30 to 200 ms, unless their senders wait for each answer. @default true */
    collect?: boolean | undefined;
  } | {
    /** The server. Over HTTP, the sink adds a path such as `/v1/logs`. */
    url: string;
    /** The transport and the encoding. @default "grpc" */
    protocol?: "grpc" | "http/protobuf" | "http/json" | undefined;
    /** Compresses each request. */
    compression?: "gzip" | "zstd" | undefined;
    /** Headers of each request, such as `authorization`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    headers?: { [name: string]: string } | undefined;
    /** Certificates for a URL with `https://`. */
    tls?: {
      /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
      ca?: string | undefined;
      /** The client's certificate, as PEM text. */
      cert?: string | undefined;
      /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      key?: string | undefined;
    } | undefined;
    /** The signal of records whose type names none. */
    signal?: "traces" | "metrics" | "logs" | undefined;
    /** Requests at a time. With more than one, they have no order. @default 1 */
    concurrency?: number | `\${${string}}` | undefined;
  } | undefined;
  /** Reads the changes of PostgreSQL tables or the result of a query, writes rows, and looks them up. */
  postgres?: {
    /** `postgres://user:password@host:5432/database`, usually as `"${env:PG_URL}"`. */
    url: string;
    /** Requires TLS and verifies the server. `{}` is enough. Default: by the URL's `sslmode`. */
    tls?: {
      /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
      ca?: string | undefined;
      /** The client's certificate, as PEM text. */
      cert?: string | undefined;
      /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      key?: string | undefined;
    } | undefined;
    /** The size of the pool that stages with the same `url`, `tls` and size share. Default: the URL's `connection_limit`, or 10. */
    max_connections?: number | `\${${string}}` | undefined;
    /** The connections that read or write a large table at once. The stage uses fewer if the server or `max_connections` allows no more. Default: `4`. */
    connections?: number | `\${${string}}` | undefined;
    /** The source creates a publication for these tables. `*` stands for any text. The user must own them, and have `CREATE` on the database. */
    tables?: ReadonlyArray<string> | undefined;
    /** Tables to leave out of the patterns in `tables` or `snapshot`, and child tables or partitions whose changes cannot be read. */
    exclude?: ReadonlyArray<string> | undefined;
    /** Also copies the rows that the tables have, for a mirror. @default false */
    existing_rows?: boolean | undefined;
    /** Columns that no record has, as `table.column` or `schema.table.column`. It needs `existing_rows`. */
    exclude_columns?: ReadonlyArray<string> | undefined;
    /** New columns that are sent although they look like excluded ones. It needs `existing_rows`. */
    include_columns?: ReadonlyArray<string> | undefined;
    /** With `copy`, a mirror treats a renamed table or column as a new one, and copies the table again. The old name stays at the target for its readers, but gets no changes. Default: `follow`. */
    renames?: "follow" | "copy" | undefined;
    /** With `copy`, each new column makes a mirror copy its table again. Default: `fill`. */
    new_columns?: "fill" | "copy" | undefined;
    /** What a mirror does with the rows of a partition that is dropped or detached. Default: `remove`. */
    old_partitions?: "remove" | "keep" | undefined;
    /** An existing publication, which must be older than the slot. Set either `tables` or `publication`. */
    publication?: string | undefined;
    /** The name of the replication slot. Set it if two clusters run the same pipeline on one server. Default: `conveyor_PIPELINE_STAGE_…`. */
    slot?: string | undefined;
    /** A `select`. Each row of its result becomes a record. */
    query?: string | undefined;
    /** The tables that `once` reads whole, in place of a `query`. `*` stands for any text. */
    snapshot?: ReadonlyArray<string> | undefined;
    /** The child tables and the tables of extensions that get a target of their own if `snapshot` matches them. */
    own_tables?: ReadonlyArray<string> | undefined;
    /** With `snapshot`, the tables that a sink creates get the types, constraints and indexes of their source. Default: `false`. */
    definitions?: boolean | undefined;
    /** A column of the result of `query` whose value grows with each change. The source then takes only new and changed rows. */
    cursor?: string | undefined;
    /** The columns that identify a row of `query`. They become the key of its record. `cursor` needs them. */
    key?: ReadonlyArray<string> | undefined;
    /** How often a router runs `query`. Default: `10s` with `cursor`, else only once. */
    every?: string | undefined;
    /** The times at which a router runs `query`, in place of `every`. */
    cron?: string | undefined;
    /** The time zone of `cron`, such as `Europe/Berlin`. Default: `UTC`. */
    time_zone?: string | undefined;
    /** With `cursor`: how far the source reads back for rows that commit late: a time, or a number of rows. Default: `5m` for a time, else `1000`. */
    overlap?: string | number | undefined;
    /** Types for the columns of `query` or `snapshot`: `auto`, or such as `{ price: decimal }`. Default: those of the database. */
    types?: { [name: string]: {
      /** The type of the column. @default "infer" */
      type?: string | undefined;
      /** The form of a date or a time, such as `%d.%m.%Y`. Default: ISO 8601. */
      format?: string | undefined;
      /** The `format` of a `timestamptz` has no `%z`, and means UTC. Default: `false`. */
      utc?: boolean | undefined;
      /** Numbers look like `1,5`. Default: `false`. */
      decimal_comma?: boolean | undefined;
      /** The comma, point, space or apostrophe between groups of three digits. */
      thousands?: string | undefined;
      /** The sign or word beside each number, such as `%`. */
      unit?: string | undefined;
      /** `(5)`, `5-` and `−5` are negative. Default: `false`. */
      accounting?: boolean | undefined;
      /** The texts that mean NULL, such as `[NA]`. */
      nulls?: ReadonlyArray<string | number> | undefined;
      /** In a column of text, an empty cell without quotes is the empty text. Default: `false`. */
      keep_empty?: boolean | undefined;
    } | string } | string | undefined;
    /** `types: auto` leaves the values of JSON and of a database as they are. `copy` sets it for a target that holds any value. Default: `false`. */
    keep_values?: boolean | undefined;
    /** What happens if the server no longer has unread data. With `stop`, the source waits for `conveyor gaps accept`. Some gaps, such as those of a mirror, stop it by default. Default: `continue`. */
    on_gap?: "stop" | "continue" | undefined;
  } | {
    /** `postgres://user:password@host:5432/database`, usually as `"${env:PG_URL}"`. */
    url: string;
    /** Requires TLS and verifies the server. `{}` is enough. Default: by the URL's `sslmode`. */
    tls?: {
      /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
      ca?: string | undefined;
      /** The client's certificate, as PEM text. */
      cert?: string | undefined;
      /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      key?: string | undefined;
    } | undefined;
    /** The size of the pool that stages with the same `url`, `tls` and size share. Default: the URL's `connection_limit`, or 10. */
    max_connections?: number | `\${${string}}` | undefined;
    /** The connections that read or write a large table at once. The stage uses fewer if the server or `max_connections` allows no more. Default: `4`. */
    connections?: number | `\${${string}}` | undefined;
    /** The table. It can have placeholders: `orders_{{json.country}}`. Default: required; for a mirror `{{schema}}.{{table}}`. */
    table?: string | undefined;
    /** Keeps a copy of all tables of a source with `existing_rows: true`. @default false */
    mirror?: boolean | undefined;
    /** Lets a mirror take over a table that has rows. It removes the rows that the source lacks. @default false */
    replace_rows?: boolean | undefined;
    /** For a mirror of MySQL: writes A to Z in names in lower case. @default false */
    lower_case?: boolean | undefined;
    /** For a mirror of MySQL: the type of new columns for `tinyint(1)`. Default: `smallint`. */
    tinyint1?: "boolean" | undefined;
    /** For a mirror of MySQL: the type for `bigint unsigned`, `bit(64)` and `decimal(20,0)`. Default: `numeric(20,0)`. */
    unsigned_bigint?: "bigint" | undefined;
    /** For a mirror of MySQL: the zone of `datetime`, which becomes `timestamptz`. */
    time_zone?: string | undefined;
    /** A mirror writes bytes as their text in UTF-8 if your column has a text type. @default false */
    bytes_as_text?: boolean | undefined;
    /** With `stop`, a mirror stops if a table cannot take a change. It does not build the table again, drop a constraint that refuses a row, or let the table wait. Default: `continue`. */
    on_misfit?: "continue" | "stop" | undefined;
    /** With `keep`, a mirror leaves the constraints, indexes and defaults that the source has dropped, until they refuse a row. Queries at the target can still need them. Default: `drop`. */
    dropped_rules?: "drop" | "keep" | undefined;
    /** With `at_switch`, keys that would act on the mirror's writes are dropped until the cutover. Default: `keep`. */
    foreign_keys?: "keep" | "at_switch" | undefined;
    /** Creates a missing table and its schema, and adds a column for each new field. @default false */
    create?: boolean | undefined;
    /** Gives new columns the most useful type. With `false`, CSV cells and the dates of JSON stay text, also empty cells. @default true */
    infer_types?: boolean | undefined;
    /** `true` refuses a record that would turn a column of the target into text. `false` lets each column become text. Default: refuses it if earlier values could change. */
    keep_types?: boolean | undefined;
    /** The value of each column. Default: the payload's fields, by name. */
    columns?: { [name: string]: string } | undefined;
    /** If the row exists, `nothing` keeps it, `update` changes it, and `error` makes a dead letter. @default "error" */
    on_conflict?: "error" | "nothing" | "update" | undefined;
    /** The columns of the unique key for `on_conflict`, and the primary key for `create`. Default: by the table's unique keys. */
    key?: ReadonlyArray<string> | undefined;
    /** A column whose value grows with each change. `update` then keeps a row that is newer than the record. */
    version?: string | undefined;
    /** With `delete`, a tombstone of Kafka deletes the row with its key. It needs `on_conflict: update`. @default "dead_letter" */
    tombstones?: "dead_letter" | "delete" | undefined;
    /** What happens to a record that has a field without a column. Default: a wait or a dead letter, by the source; with `create` a new column. */
    unknown_fields?: "ignore" | "dead_letter" | undefined;
    /** Removes the zero bytes of a text, which PostgreSQL cannot store. Otherwise its record is a dead letter. Default: `false`. */
    remove_zero_bytes?: boolean | undefined;
    /** Replaces the rows of the table at the end of a run of `once`. @default false */
    replace?: boolean | undefined;
    /** Under `once`: refuses a target with data, and writes all records or none. `false` adds to any target, also at a router. Default: refuses a run that would repeat or lack rows. */
    require_empty?: boolean | undefined;
    /** Keeps totals in the table, in place of the records. */
    aggregate?: {
      /** For each column: `count`, or `count`, `sum`, `min`, `max` or `avg` of a record part. */
      values: { [name: string]: string };
      /** The columns that make a group. */
      by?: { [name: string]: string } | undefined;
      /** Gives a group one row for each time window. */
      window?: {
        /** A divisor of an hour, such as `10s`, `5m` or `1h`, or else `1d`, `1w` or `1mo`. */
        size: string;
        /** The time of an event, as ISO 8601. */
        time: string;
        /** The unit of a time that is a number since 1970. */
        unit?: "s" | "ms" | "us" | "ns" | undefined;
        /** The time zone of all borders, and of times without an offset. @default "UTC" */
        zone?: string | undefined;
        /** A record whose window ended longer ago becomes a dead letter. The ledger forgets such windows. Default: never. */
        close_after?: string | undefined;
      } | undefined;
      /** The record parts that identify an event. */
      id: ReadonlyArray<string> | string;
    } | undefined;
  } | {
    /** `postgres://user:password@host:5432/database`, usually as `"${env:PG_URL}"`. */
    url: string;
    /** Requires TLS and verifies the server. `{}` is enough. Default: by the URL's `sslmode`. */
    tls?: {
      /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
      ca?: string | undefined;
      /** The client's certificate, as PEM text. */
      cert?: string | undefined;
      /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      key?: string | undefined;
    } | undefined;
    /** The size of the pool that stages with the same `url`, `tls` and size share. Default: the URL's `connection_limit`, or 10. */
    max_connections?: number | `\${${string}}` | undefined;
    /** A `select` that finds at most one row. `$1`, `$2`, … are the values of `lookup.key_fields`. */
    query: string;
  } | undefined;
  /** Reads and writes a Redis stream. */
  redis?: {
    /** `redis://user:password@host:port/database`, or `rediss://` for TLS. */
    url: string;
    /** Further nodes of a Redis Cluster, or further Sentinels, as `host:port`, for a start while `url` is down. */
    nodes?: ReadonlyArray<string> | undefined;
    /** `url` and `nodes` name Sentinels. The login in this mapping is for the Sentinels. */
    sentinel?: {
      /** The name under which the Sentinels know the primary. */
      master: string;
      /** The user to log in as. */
      username?: string | undefined;
      /** The password of the user. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      password?: string | undefined;
    } | undefined;
    /** The user to log in as. Default: from `url`. */
    username?: string | undefined;
    /** The password of the user. Default: from `url`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    password?: string | undefined;
    /** Turns TLS on. `{}` is enough. */
    tls?: {
      /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
      ca?: string | undefined;
      /** The client's certificate, as PEM text. */
      cert?: string | undefined;
      /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      key?: string | undefined;
    } | undefined;
    /** The key of the stream. */
    stream: string;
    /** The type of a record whose entry sets none. Default: empty. */
    record_type?: string | undefined;
    /** Lets messages that keep coming collect for a moment. `false` costs CPU time. @default true */
    collect?: boolean | undefined;
    /** Values have Confluent's framing, with the id of their schema. */
    registry?: {
      /** The URL of a registry with Confluent's interface. */
      url: string;
      /** Such as `{ Authorization: "Bearer ${env:TOKEN}" }`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      headers?: { [name: string]: string } | undefined;
      /** Certificates for a URL with `https://`. */
      tls?: {
        /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
        ca?: string | undefined;
        /** The client's certificate, as PEM text. */
        cert?: string | undefined;
        /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
        key?: string | undefined;
      } | undefined;
      /** The user for basic authentication. */
      username?: string | undefined;
      /** The password of the user. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      password?: string | undefined;
      /** The names of rules that cause no refusal. */
      ignore_rules?: ReadonlyArray<string> | undefined;
    } | undefined;
    /** The schema of the values. */
    value_schema?: {
      /** A file with the schema, which each router reads when the stage starts. */
      file?: string | undefined;
      /** The schema itself, in place of `file`. */
      text?: string | undefined;
      /** The language of `file` or `text`. Default: `protobuf` for `.proto`, `json` for `.json`, else `avro`. */
      type?: "avro" | "protobuf" | "json" | undefined;
      /** The type of a Protobuf schema to use. Default: for a sink with a registry the type of the record, else the first. */
      message?: string | undefined;
      /** The subject in the registry. Default: for a sink, `TOPIC-value` or `TOPIC-key`. */
      subject?: string | undefined;
      /** The version of the subject. Default: the latest. */
      version?: number | `\${${string}}` | undefined;
      /** Avro's `uuid` on `fixed`, `duration` and `big-decimal` are Base64, for a target that has them as bytes. Default: `false`. */
      base64?: boolean | undefined;
      /** A sink takes the first branch of an Avro union that fits, also if several records fit. Default: false. */
      first_branch?: boolean | undefined;
      /** A source gives `Any` and `FieldMask` as Protobuf's JSON mapping does. Default: false. */
      unpack?: boolean | undefined;
    } | undefined;
    /** What happens if the server no longer has unread data. With `stop`, the source waits for `conveyor gaps accept`. Some gaps, such as those of a mirror, stop it by default. Default: `continue`. */
    on_gap?: "stop" | "continue" | undefined;
  } | {
    /** `redis://user:password@host:port/database`, or `rediss://` for TLS. */
    url: string;
    /** Further nodes of a Redis Cluster, or further Sentinels, as `host:port`, for a start while `url` is down. */
    nodes?: ReadonlyArray<string> | undefined;
    /** `url` and `nodes` name Sentinels. The login in this mapping is for the Sentinels. */
    sentinel?: {
      /** The name under which the Sentinels know the primary. */
      master: string;
      /** The user to log in as. */
      username?: string | undefined;
      /** The password of the user. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      password?: string | undefined;
    } | undefined;
    /** The user to log in as. Default: from `url`. */
    username?: string | undefined;
    /** The password of the user. Default: from `url`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    password?: string | undefined;
    /** Turns TLS on. `{}` is enough. */
    tls?: {
      /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
      ca?: string | undefined;
      /** The client's certificate, as PEM text. */
      cert?: string | undefined;
      /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      key?: string | undefined;
    } | undefined;
    /** The key of the stream. */
    stream: string;
    /** The fields of an entry. Missing parts are left out. Default: the whole record. */
    fields?: { [name: string]: string } | undefined;
    /** The entry's id: `json.number`, `metadata.redis.id`. Default: chosen by Redis. */
    id?: string | undefined;
    /** Deletes the oldest entries above this length, read or not. Default: no limit. */
    max_length?: number | `\${${string}}` | undefined;
    /** How many of the latest idempotency keys Redis keeps. 0 keeps none. Default: 200000, or fewer in a small Redis. */
    remembered_keys?: number | `\${${string}}` | undefined;
    /** How many replicas must have a record before it is settled. Default: all that are online in a cluster or for Sentinel, otherwise 0. */
    replicas?: number | `\${${string}}` | undefined;
    /** Values have Confluent's framing, with the id of their schema. */
    registry?: {
      /** The URL of a registry with Confluent's interface. */
      url: string;
      /** Such as `{ Authorization: "Bearer ${env:TOKEN}" }`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      headers?: { [name: string]: string } | undefined;
      /** Certificates for a URL with `https://`. */
      tls?: {
        /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
        ca?: string | undefined;
        /** The client's certificate, as PEM text. */
        cert?: string | undefined;
        /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
        key?: string | undefined;
      } | undefined;
      /** The user for basic authentication. */
      username?: string | undefined;
      /** The password of the user. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      password?: string | undefined;
      /** The names of rules that cause no refusal. */
      ignore_rules?: ReadonlyArray<string> | undefined;
    } | undefined;
    /** The schema of the values. */
    value_schema?: {
      /** A file with the schema, which each router reads when the stage starts. */
      file?: string | undefined;
      /** The schema itself, in place of `file`. */
      text?: string | undefined;
      /** The language of `file` or `text`. Default: `protobuf` for `.proto`, `json` for `.json`, else `avro`. */
      type?: "avro" | "protobuf" | "json" | undefined;
      /** The type of a Protobuf schema to use. Default: for a sink with a registry the type of the record, else the first. */
      message?: string | undefined;
      /** The subject in the registry. Default: for a sink, `TOPIC-value` or `TOPIC-key`. */
      subject?: string | undefined;
      /** The version of the subject. Default: the latest. */
      version?: number | `\${${string}}` | undefined;
      /** Avro's `uuid` on `fixed`, `duration` and `big-decimal` are Base64, for a target that has them as bytes. Default: `false`. */
      base64?: boolean | undefined;
      /** A sink takes the first branch of an Avro union that fits, also if several records fit. Default: false. */
      first_branch?: boolean | undefined;
      /** A source gives `Any` and `FieldMask` as Protobuf's JSON mapping does. Default: false. */
      unpack?: boolean | undefined;
    } | undefined;
  } | undefined;
  /** Reads and writes objects in Amazon S3 or a compatible server. */
  s3?: {
    /** The name of the bucket. */
    bucket: string;
    /** The URL of another server. The bucket is added as a path. Default: Amazon's, by `region`. */
    endpoint?: string | undefined;
    /** Adds the bucket to the host of `endpoint`, as Alibaba and Tencent require. @default false */
    virtual_host?: boolean | undefined;
    /** The region of the bucket. @default "us-east-1" */
    region?: string | undefined;
    /** The id of the access key. */
    access_key_id?: string | undefined;
    /** The secret of the access key. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    secret_access_key?: string | undefined;
    /** For temporary keys, which are not renewed. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    session_token?: string | undefined;
    /** In place of keys: a role for an OpenID Connect token. */
    web_identity?: {
      /** The role to assume. */
      role_arn: string;
      /** The file with the identity token. */
      token_file: string;
      /** The URL of the token service. Default: Amazon's, by `region`. */
      sts_url?: string | undefined;
    } | undefined;
    /** In place of keys: the role of an ECS task or an EKS pod. */
    container_credentials?: {
      /** The endpoint that has the credentials. */
      url: string;
      /** The header `Authorization`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      token?: string | undefined;
      /** A file with `token`. */
      token_file?: string | undefined;
    } | undefined;
    /** In place of keys, and not on a router: a profile of `~/.aws`. */
    profile?: string | undefined;
    /** In place of keys, and not on a router: the role of the EC2 instance. @default false */
    instance_role?: boolean | undefined;
    /** In place of keys: no login, for a public bucket. @default false */
    anonymous?: boolean | undefined;
    /** Your own key for all objects (SSE-C): 32 bytes as Base64. It needs `https://`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    customer_key?: string | undefined;
    /** Certificates for a URL with `https://`. */
    tls?: {
      /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
      ca?: string | undefined;
      /** The client's certificate, as PEM text. */
      cert?: string | undefined;
      /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      key?: string | undefined;
    } | undefined;
    /** An object, a folder or a pattern, as the `path` of a file source. */
    path?: string | undefined;
    /** In place of `path`: only keys that begin with this text are read. */
    prefix?: string | undefined;
    /** Only keys that end with this text are read. */
    suffix?: string | undefined;
    /** The pause between listings. @default "10s" */
    poll?: string | undefined;
    /** Under `once`: reads these tables of a folder, a workbook or a JSON document, such as `["*"]`. It needs `path`. Default: all rows are one table. */
    tables?: ReadonlyArray<string> | undefined;
    /** Adds each folder such as `year=2026` to the records as a field. Default: on, but an older target gets no new column. */
    folder_columns?: boolean | undefined;
    /** Also reads the markers and leftovers of Spark and similar tools, and ignores the logs of tables. @default false */
    all_files?: boolean | undefined;
    /** Under `once`, the run fails if nothing matches. Default: only for a name without `*`. */
    require_files?: boolean | undefined;
    /** The types that the target has already, by the name of the column, or as `TABLE.COLUMN` in a set of tables. `copy --append` sets them. */
    target_types?: { [name: string]: string } | undefined;
    /** `types: auto` leaves the values of JSON and of a database as they are. `copy` sets it for a target that holds any value. Default: `false`. */
    keep_values?: boolean | undefined;
    /** `{"user":{"id":7}}` in JSON becomes `{"user__id":7}` before `types` applies. A row stays nested if two fields would get one name. Default: `false`. */
    flatten?: boolean | undefined;
    /** The format of the files. With `auto`, their content decides. Default: by the name, or by the first bytes for `avro`, `parquet` and `xlsx`. */
    format?: "json" | "jsonl" | "csv" | "tsv" | "text" | "avro" | "parquet" | "xlsx" | "auto" | undefined;
    /** Such as `windows-1252`, `shift_jis` or `gb18030`. A byte order mark overrides it. Default: `utf-8`. */
    encoding?: string | undefined;
    /** Lines to skip at the start. With 0, a title is detected. @default 0 */
    skip_lines?: number | `\${${string}}` | undefined;
    /** Comma, semicolon, tab, bar and Excel's `sep=` are detected. With `columns` the default is a comma. `tsv` has tabs. Default: by the header. */
    delimiter?: string | undefined;
    /** How a quoted CSV field spells a quote: `""`, or also `\"` as in Spark. Default: by the rows. */
    quote_escape?: "quote" | "backslash" | undefined;
    /** The names, for CSV, TSV or a sheet without a header. Default: the header. */
    columns?: ReadonlyArray<string> | undefined;
    /** The header may look like data, as `city,0` does. Default: `false`. */
    trust_header?: boolean | undefined;
    /** A row of CSV or TSV may have fewer fields than the header. Its last columns are then NULL. Default: `false`. */
    short_rows?: boolean | undefined;
    /** The array of records inside a JSON document, such as `data.items`. The format is then `json`. */
    records_at?: string | undefined;
    /** Gives cells real types: `auto`, `infer`, or a type for each column, such as `{ id: integer }`. Default: by the next stages. */
    types?: { [name: string]: {
      /** The type of the column. @default "infer" */
      type?: string | undefined;
      /** The form of a date or a time, such as `%d.%m.%Y`. Default: ISO 8601. */
      format?: string | undefined;
      /** The `format` of a `timestamptz` has no `%z`, and means UTC. Default: `false`. */
      utc?: boolean | undefined;
      /** Numbers look like `1,5`. Default: `false`. */
      decimal_comma?: boolean | undefined;
      /** The comma, point, space or apostrophe between groups of three digits. */
      thousands?: string | undefined;
      /** The sign or word beside each number, such as `%`. */
      unit?: string | undefined;
      /** `(5)`, `5-` and `−5` are negative. Default: `false`. */
      accounting?: boolean | undefined;
      /** The texts that mean NULL, such as `[NA]`. */
      nulls?: ReadonlyArray<string | number> | undefined;
      /** In a column of text, an empty cell without quotes is the empty text. Default: `false`. */
      keep_empty?: boolean | undefined;
    } | string } | string | undefined;
    /** The sheet of a workbook. `*` stands for any text, so `"*"` reads all sheets. Default: the only sheet with data. */
    sheet?: string | undefined;
    /** Patterns of the files in a zip to read, such as `["*.csv"]`. Default: all data files. */
    members?: ReadonlyArray<string> | undefined;
    /** Gives Avro's `uuid` on `fixed`, `duration` and `big-decimal` as Base64, for a target that has them as bytes. Default: `false`. */
    avro_base64?: boolean | undefined;
    /** The type of all records. Default: empty. */
    record_type?: string | undefined;
    /** What happens if the server no longer has unread data. With `stop`, the source waits for `conveyor gaps accept`. Some gaps, such as those of a mirror, stop it by default. Default: `continue`. */
    on_gap?: "stop" | "continue" | undefined;
  } | {
    /** The name of the bucket. */
    bucket: string;
    /** The URL of another server. The bucket is added as a path. Default: Amazon's, by `region`. */
    endpoint?: string | undefined;
    /** Adds the bucket to the host of `endpoint`, as Alibaba and Tencent require. @default false */
    virtual_host?: boolean | undefined;
    /** The region of the bucket. @default "us-east-1" */
    region?: string | undefined;
    /** The id of the access key. */
    access_key_id?: string | undefined;
    /** The secret of the access key. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    secret_access_key?: string | undefined;
    /** For temporary keys, which are not renewed. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    session_token?: string | undefined;
    /** In place of keys: a role for an OpenID Connect token. */
    web_identity?: {
      /** The role to assume. */
      role_arn: string;
      /** The file with the identity token. */
      token_file: string;
      /** The URL of the token service. Default: Amazon's, by `region`. */
      sts_url?: string | undefined;
    } | undefined;
    /** In place of keys: the role of an ECS task or an EKS pod. */
    container_credentials?: {
      /** The endpoint that has the credentials. */
      url: string;
      /** The header `Authorization`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      token?: string | undefined;
      /** A file with `token`. */
      token_file?: string | undefined;
    } | undefined;
    /** In place of keys, and not on a router: a profile of `~/.aws`. */
    profile?: string | undefined;
    /** In place of keys, and not on a router: the role of the EC2 instance. @default false */
    instance_role?: boolean | undefined;
    /** In place of keys: no login, for a public bucket. @default false */
    anonymous?: boolean | undefined;
    /** Your own key for all objects (SSE-C): 32 bytes as Base64. It needs `https://`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
    customer_key?: string | undefined;
    /** Certificates for a URL with `https://`. */
    tls?: {
      /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
      ca?: string | undefined;
      /** The client's certificate, as PEM text. */
      cert?: string | undefined;
      /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
      key?: string | undefined;
    } | undefined;
    /** The start of each key. It can have placeholders: `logs/{{date}}/`. */
    prefix?: string | undefined;
    /** In place of `prefix`: one object, whose name gives the format. It needs `replace` or `require_empty`. */
    key?: string | undefined;
    /** The format of the objects. @default "jsonl" */
    format?: "jsonl" | "csv" | "tsv" | "text" | "avro" | "parquet" | undefined;
    /** Compresses each new file in a folder or prefix, or the pages of `parquet`. `snappy` is only for `parquet`. Default: none; `zstd` for `parquet`. */
    compression?: "gzip" | "zstd" | "snappy" | undefined;
    /** The same as `compression: gzip`. @default false */
    gzip?: boolean | undefined;
    /** `utf-8-bom` adds the byte order mark that Excel needs. @default "utf-8" */
    encoding?: "utf-8" | "utf-8-bom" | undefined;
    /** The character between CSV fields. Default: `,`, or a tab for `tsv`. */
    delimiter?: string | undefined;
    /** For `csv` and `tsv`: the fields to write, such as `[id, customer.name]`. Default: all; `http` needs them. */
    columns?: ReadonlyArray<string> | undefined;
    /** Puts `'` before a CSV field that a spreadsheet would run as a formula. @default true */
    escape_formulas?: boolean | undefined;
    /** The Avro schema of the rows. Required for `avro`. Default: inferred for `parquet`. */
    value_schema?: {
      /** A file with the schema, which each router reads when the stage starts. */
      file?: string | undefined;
      /** The schema itself, in place of `file`. */
      text?: string | undefined;
      /** For `parquet`: a registry that has the schema. */
      registry?: {
        /** The URL of a registry with Confluent's interface. */
        url: string;
        /** Such as `{ Authorization: "Bearer ${env:TOKEN}" }`. Write this secret as `${env:NAME}` or `${file:PATH}`. */
        headers?: { [name: string]: string } | undefined;
        /** Certificates for a URL with `https://`. */
        tls?: {
          /** The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`. Default: the runtime's authorities. */
          ca?: string | undefined;
          /** The client's certificate, as PEM text. */
          cert?: string | undefined;
          /** The key of `cert`, as PEM text. Write this secret as `${env:NAME}` or `${file:PATH}`. */
          key?: string | undefined;
        } | undefined;
        /** The user for basic authentication. */
        username?: string | undefined;
        /** The password of the user. Write this secret as `${env:NAME}` or `${file:PATH}`. */
        password?: string | undefined;
      } | undefined;
      /** The subject in `registry`, such as `orders-value`. */
      subject?: string | undefined;
      /** For `parquet`: `uuid` on `fixed`, `duration` and `big-decimal` are columns of bytes, for a folder that has them so. Default: false. */
      base64?: boolean | undefined;
      /** A sink takes the first branch of an Avro union that fits, also if several records fit. Default: false. */
      first_branch?: boolean | undefined;
    } | undefined;
    /** Folders as Hive names them, such as `[date, json.country]`. */
    partition_by?: ReadonlyArray<string> | undefined;
    /** For `parquet`: replaces small files by large ones. */
    merge?: {
      /** Files are merged when they have this size together. @default 67108864 */
      bytes?: number | `\${${string}}` | undefined;
      /** They are also merged when the first has this age. @default "15m" */
      after?: string | undefined;
    } | undefined;
    /** Only for `parquet`. Gives new columns the most useful type. With `false`, CSV cells and the dates of JSON stay text, also empty cells. @default true */
    infer_types?: boolean | undefined;
    /** Only for `parquet`. `true` refuses a record that would turn a column of the target into text. `false` lets each column become text. Default: refuses it if earlier values could change. */
    keep_types?: boolean | undefined;
    /** For `parquet`: gives the sink's earlier files the new columns. Default: on, if the sink began the folder and it has at most 1 GiB. */
    rewrite?: boolean | undefined;
    /** For `parquet`: the files of a new folder also have the fields of `partition_by`, for readers that ignore the names of folders. pyarrow refuses that. @default false */
    keep_partition_fields?: boolean | undefined;
    /** Replaces the files at the end of a run of `once`. @default false */
    replace?: boolean | undefined;
    /** Under `once`: refuses a target with data, and writes all records or none. `false` adds to any target, also at a router. Default: refuses a run that would repeat or lack rows. */
    require_empty?: boolean | undefined;
    /** A larger object is a multipart upload, with parts of this size. Default: none; 8 MiB for a merged file. */
    part_bytes?: number | `\${${string}}` | undefined;
    /** Asks for encryption with a key of S3 (SSE-S3) or of KMS (SSE-KMS). Default: the bucket's. */
    encryption?: "s3" | "kms" | undefined;
    /** The id or ARN of the key for `kms`. Default: the account's key for S3. */
    kms_key_id?: string | undefined;
  } | undefined;
  /** Reads the result of a query from a SQLite file, writes rows, and looks them up. */
  sqlite?: {
    /** The file of the database. */
    path: string;
    /** A `select`. Each row of its result becomes a record. */
    query?: string | undefined;
    /** The tables that `once` reads whole, in place of a `query`. `*` stands for any text. */
    snapshot?: ReadonlyArray<string> | undefined;
    /** The child tables and the tables of extensions that get a target of their own if `snapshot` matches them. */
    own_tables?: ReadonlyArray<string> | undefined;
    /** With `snapshot`, the tables that a sink creates get the types, constraints and indexes of their source. Default: `false`. */
    definitions?: boolean | undefined;
    /** A column of the result of `query` whose value grows with each change. The source then takes only new and changed rows. */
    cursor?: string | undefined;
    /** The columns that identify a row of `query`. They become the key of its record. `cursor` needs them. */
    key?: ReadonlyArray<string> | undefined;
    /** How often a router runs `query`. Default: `10s` with `cursor`, else only once. */
    every?: string | undefined;
    /** The times at which a router runs `query`, in place of `every`. */
    cron?: string | undefined;
    /** The time zone of `cron`, such as `Europe/Berlin`. Default: `UTC`. */
    time_zone?: string | undefined;
    /** With `cursor`: how far the source reads back for rows that commit late: a time, or a number of rows. Default: `5m` for a time, else `1000`. */
    overlap?: string | number | undefined;
    /** Types for the columns of `query` or `snapshot`: `auto`, or such as `{ price: decimal }`. Default: those of the database. */
    types?: { [name: string]: {
      /** The type of the column. @default "infer" */
      type?: string | undefined;
      /** The form of a date or a time, such as `%d.%m.%Y`. Default: ISO 8601. */
      format?: string | undefined;
      /** The `format` of a `timestamptz` has no `%z`, and means UTC. Default: `false`. */
      utc?: boolean | undefined;
      /** Numbers look like `1,5`. Default: `false`. */
      decimal_comma?: boolean | undefined;
      /** The comma, point, space or apostrophe between groups of three digits. */
      thousands?: string | undefined;
      /** The sign or word beside each number, such as `%`. */
      unit?: string | undefined;
      /** `(5)`, `5-` and `−5` are negative. Default: `false`. */
      accounting?: boolean | undefined;
      /** The texts that mean NULL, such as `[NA]`. */
      nulls?: ReadonlyArray<string | number> | undefined;
      /** In a column of text, an empty cell without quotes is the empty text. Default: `false`. */
      keep_empty?: boolean | undefined;
    } | string } | string | undefined;
    /** `types: auto` leaves the values of JSON and of a database as they are. `copy` sets it for a target that holds any value. Default: `false`. */
    keep_values?: boolean | undefined;
    /** Tables to leave out of `snapshot`. */
    exclude?: ReadonlyArray<string> | undefined;
    /** Marks the hex text of each blob, so that a SQLite sink with `mixed_columns` can tell it from a text. Default: `false`. */
    mark_blobs?: boolean | undefined;
    /** What happens if the server no longer has unread data. With `stop`, the source waits for `conveyor gaps accept`. Some gaps, such as those of a mirror, stop it by default. Default: `continue`. */
    on_gap?: "stop" | "continue" | undefined;
  } | {
    /** The file of the database. */
    path: string;
    /** The table. It can have placeholders: `orders_{{json.country}}`. Default: required; for a mirror `{{schema}}_{{table}}`. */
    table?: string | undefined;
    /** Keeps a copy of all tables of a source with `existing_rows: true`. @default false */
    mirror?: boolean | undefined;
    /** Lets a mirror take over a table that has rows. It removes the rows that the source lacks. @default false */
    replace_rows?: boolean | undefined;
    /** Lets a mirror create columns of text for `numeric`, which keep the zeros of `1.50`. @default false */
    keep_text?: boolean | undefined;
    /** Creates a missing table and its schema, and adds a column for each new field. @default false */
    create?: boolean | undefined;
    /** Gives new columns the most useful type. With `false`, CSV cells and the dates of JSON stay text, also empty cells. @default true */
    infer_types?: boolean | undefined;
    /** `true` refuses a record that would turn a column of the target into text. `false` lets each column become text. Default: refuses it if earlier values could change. */
    keep_types?: boolean | undefined;
    /** The value of each column. Default: the payload's fields, by name. */
    columns?: { [name: string]: string } | undefined;
    /** If the row exists, `nothing` keeps it, `update` changes it, and `error` makes a dead letter. @default "error" */
    on_conflict?: "error" | "nothing" | "update" | undefined;
    /** The columns of the unique key for `on_conflict`, and the primary key for `create`. Default: by the table's unique keys. */
    key?: ReadonlyArray<string> | undefined;
    /** A column whose value grows with each change. `update` then keeps a row that is newer than the record. */
    version?: string | undefined;
    /** With `delete`, a tombstone of Kafka deletes the row with its key. It needs `on_conflict: update`. @default "dead_letter" */
    tombstones?: "dead_letter" | "delete" | undefined;
    /** What happens to a record that has a field without a column. Default: a wait or a dead letter, by the source; with `create` a new column. */
    unknown_fields?: "ignore" | "dead_letter" | undefined;
    /** With `create`, a column that gets numbers and texts keeps both as they are. Otherwise it becomes text. Default: `false`. */
    mixed_columns?: boolean | undefined;
    /** Replaces the rows of the table at the end of a run of `once`. @default false */
    replace?: boolean | undefined;
    /** Under `once`: refuses a target with data, and writes all records or none. `false` adds to any target, also at a router. Default: refuses a run that would repeat or lack rows. */
    require_empty?: boolean | undefined;
    /** Keeps totals in the table, in place of the records. */
    aggregate?: {
      /** For each column: `count`, or `count`, `sum`, `min`, `max` or `avg` of a record part. */
      values: { [name: string]: string };
      /** The columns that make a group. */
      by?: { [name: string]: string } | undefined;
      /** Gives a group one row for each time window. */
      window?: {
        /** A divisor of an hour, such as `10s`, `5m` or `1h`, or else `1d`, `1w` or `1mo`. */
        size: string;
        /** The time of an event, as ISO 8601. */
        time: string;
        /** The unit of a time that is a number since 1970. */
        unit?: "s" | "ms" | "us" | "ns" | undefined;
        /** The time zone of all borders, and of times without an offset. @default "UTC" */
        zone?: string | undefined;
        /** A record whose window ended longer ago becomes a dead letter. The ledger forgets such windows. Default: never. */
        close_after?: string | undefined;
      } | undefined;
      /** The record parts that identify an event. */
      id: ReadonlyArray<string> | string;
    } | undefined;
  } | {
    /** The file of the database. */
    path: string;
    /** A `select` that finds at most one row. `$1`, `$2`, … are the values of `lookup.key_fields`. */
    query: string;
  } | undefined;
  /** Writes lines to the router's standard output. */
  stdout?: {
    /** The format of the lines. @default "text" */
    format?: "jsonl" | "csv" | "tsv" | "text" | undefined;
    /** `utf-8-bom` adds the byte order mark that Excel needs. @default "utf-8" */
    encoding?: "utf-8" | "utf-8-bom" | undefined;
    /** The character between CSV fields. Default: `,`, or a tab for `tsv`. */
    delimiter?: string | undefined;
    /** For `csv` and `tsv`: the fields to write, such as `[id, customer.name]`. Default: all; `http` needs them. */
    columns?: ReadonlyArray<string> | undefined;
    /** Puts `'` before a CSV field that a spreadsheet would run as a formula. @default true */
    escape_formulas?: boolean | undefined;
  } | undefined;
} | "generate" | "log" | "stdout";
