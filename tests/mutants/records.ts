/** Bugs that lose records, or their offsets, between the connectors. */
import type { Mutant } from "./mutant.ts";

export const recordMutants: readonly Mutant[] = [{
  name: "checked JSON: one checked record spares the whole call its check",
  job: "integration/http/checked_json",
  filter: "shares its call",
  edits: [{
    file: "lib/core/flow/stages/batch_run.ts",
    from: "buffers.every((each) => each.isJsonLines)",
    to: "buffers.some((each) => each.isJsonLines)",
  }],
}, {
  name:
    "sink client forgets uncommitted records when a proxy resets its stream",
  job: "integration/net/proxied_services",
  filter: "carry more than nginx allows",
  edits: [{
    file: "clients/record_streams.ts",
    from: "if (keeps()) uncommitted.push(entry);",
    to: "if (bytes < 0) uncommitted.push(entry);",
  }],
}, {
  name: "a partition keeps the session of its ended producer",
  job: "lib/core/flow/many_partitions",
  edits: [{
    file: "lib/core/flow/admission/session_link.ts",
    from: "this.#session = undefined;",
    to: "",
  }],
}, {
  name: "a record that uses expired credit is rejected",
  job: "lib/core/flow/credit",
  edits: [{
    file: "lib/core/flow/admission/credits.ts",
    from: "this.#expired += left;",
    to: "",
  }],
}, {
  name: "kit acks a record before its flush",
  job: "integration/sdk/kit_flush",
  filter: "a router acks only",
  edits: [{
    file: "lib/sdk/sink_service.ts",
    from: "abortable(flush(), signal)",
    to: "Promise.resolve()",
  }],
}, {
  name: "kit acks a record that the flush of another call has lost",
  job: "integration/sdk/kit_flush",
  filter: "the other callers",
  edits: [{
    file: "lib/sdk/sink_flush.ts",
    from: "() => this.#flushSince(since)",
    to: "() => this.#flushSince(this.#lastFailure)",
  }],
}, {
  name: "kit closes a sink without a flush of its last writes",
  job: "integration/sdk/kit_flush",
  filter: "needed no ack",
  edits: [{
    file: "lib/sdk/sink_flush.ts",
    from: "if (this.#holdsRecords) await this.begin();",
    to: "",
  }],
}, {
  name: "client drops the change of an empty payload",
  job: "clients/forwarded_records",
  filter: "an empty payload",
  edits: [{
    file: "lib/core/records/plain_views.ts",
    from: "given.payload?.subarray()",
    to: "given.payload",
  }],
}, {
  name: "deep copy drops the change in a stage",
  job: "clients/record_copies",
  filter: "keeps its change in a",
  edits: [{
    file: "lib/core/records/payload_views.ts",
    from: 'return age === "late";',
    to: "return false;",
  }],
}, {
  name: "service sends an empty record for data outside json",
  job: "integration/functions/same_result",
  filter: "give their results",
  edits: [{
    file: "lib/core/records/output_rules.ts",
    from: "fault !== undefined",
    to: "false",
  }],
}, {
  name: "deep copy of unknown age passes",
  job: "clients/record_copies",
  filter: "keeps its change in a",
  edits: [{
    file: "lib/core/records/payload_views.ts",
    from: "mark !== 0 || hasCopiedParts(output, this)",
    to: "false",
  }],
}, {
  name: "deep copy drops the change in a client",
  job: "clients/record_copies",
  filter: "to a client",
  edits: [{
    file: "lib/core/records/plain_views.ts",
    from: "markOf(record.payload) > 0",
    to: "false",
  }],
}, {
  name: "reset to a time hides what Redis deletes afterwards",
  job: "integration/redis/source",
  filter: "reset to a time",
  edits: [{
    file: "lib/connectors/redis/find_time.ts",
    from: "added - later",
    to: "undefined",
  }],
}, {
  name: "reset to a time reports the old holes of NATS",
  job: "integration/nats/gaps",
  filter: "reset to a time",
  edits: [{
    file: "lib/connectors/nats/find_time.ts",
    from: "hasHoles ? state.last_seq : 0",
    to: "0",
  }],
}, {
  name: "reset to a time moves a source before it is committed",
  job: "lib/router/hosting/stages/start_cursors",
  filter: "start cursor",
  edits: [{
    file: "lib/router/hosting/stages/start_cursors.ts",
    from: "start.present :",
    to: "start.next :",
  }],
}, {
  name: "a read that ends during a failing save loses its cursor",
  job: "lib/sdk/cursors/last_save",
  filter: "saves again",
  edits: [{
    file: "lib/sdk/cursors/cursor_read.ts",
    from: "if (isLast) break;",
    to: "if (isLast || signal.aborted) break;",
  }],
}, {
  name: "a read forgets the cursor that a stall has kept from the cluster",
  job: "lib/sdk/cursors/last_save",
  filter: "the next read",
  edits: [{
    file: "lib/sdk/cursors/cursor_read.ts",
    from: "if (earlier && earlier.#isUnsaved) await earlier.#save();",
    to: "",
  }],
}, {
  name: "reset to a time lets a starting read repeat all",
  job: "lib/sdk/cursors/reset_race",
  filter: "while it starts",
  edits: [{
    file: "lib/sdk/cursors/cursor_read.ts",
    from: "latest?.epoch !== before?.epoch",
    to: "false",
  }],
}, {
  name: "batch transform drops the change of another input",
  job: "clients/forwarded_records",
  filter: "a copy of another input",
  edits: [{
    file: "lib/core/records/plain_views.ts",
    from: "batch && inputOf(output, origin, batch) || ",
    to: "",
  }],
}, {
  name: "copy replaces the folder that has its input",
  job: "lib/cli/commands/copy/copy_pipeline",
  edits: [{
    file: "lib/cli/commands/copy/copy_pipeline.ts",
    from: " || from.startsWith(`${to}/`)",
    to: "",
  }],
}, {
  name: "flow acknowledges a record when the first of its sinks has it",
  job: "lib/core/flow/acks/ack_tracker",
  edits: [{
    file: "lib/core/flow/acks/ack_tracker.ts",
    from: "this.#branches[slot] !== 1 || ",
    to: "",
  }],
}, {
  name: "reused buffers: a lookup's next call overwrites its outputs",
  job: "lib/core/flow/reused_buffers",
  edits: [{
    file: "lib/core/records/record_rewriter.ts",
    from: "return copy;",
    to: "return this.#out.written;",
  }],
}, {
  name: "reused buffers: the next answer overwrites a cached one",
  job: "lib/core/flow/reused_buffers",
  edits: [{
    file: "lib/core/flow/calls/lookup_cache.ts",
    from: "new Uint8Array(answer)",
    to: "answer",
  }],
}, {
  name: "a sink of the kit does not say where its code has thrown",
  job: "lib/sdk/exceptions",
  edits: [{
    file: "lib/sdk/sink_service.ts",
    from: "error: describe(error),",
    to: "error: messageOf(error),",
  }],
}, {
  name: "a refusal names only the first missing grant",
  job: "integration/hosting/hosting",
  filter: "name all grants",
  edits: [{
    file: "lib/router/hosting/placement/grant_lack.ts",
    from: "await wantedHere([plan], host)",
    to: "await wantedHere([], host)",
  }],
}, {
  name: "a lookup service gets no key from the payload",
  job: "lib/core/flow/lookups",
  edits: [{
    file: "lib/core/flow/calls/lookup_call.ts",
    from: "addsParts ? this.#withParts() : undefined",
    to: "undefined",
  }],
}, {
  name: "flow reopens a cached record when the rest of its lookup fails",
  job: "lib/core/flow/lookups",
  filter: "from the cache once",
  edits: [{
    file: "lib/core/flow/stages/record_retries.ts",
    from:
      "calls.dropFromNext((at) => batch.statuses[at] === RecordStatus.Done);",
    to: "",
  }],
}, {
  name: "flow accepts a batch in the middle of a pipeline's update",
  job: "lib/core/flow/pipeline_versions",
  filter: "finds room during the update",
  edits: [{
    file: "lib/core/flow/front/flow.ts",
    from: "this.#flusher.flush(() => this.#pipelines.set(pipeline));",
    to: "this.#pipelines.set(pipeline);",
  }],
}, {
  name: "producers: client takes a used number for a repeat",
  job: "integration/producers/producers",
  filter: "both cures",
  edits: [{
    file: "clients/push_ledger.ts",
    from: "this.#sent?.mayBeRepeat(record) === false",
    to: "false",
  }],
}, {
  name: "producers: client takes its own repeat for a used number",
  job: "integration/producers/producers",
  filter: "both cures",
  edits: [{
    file: "clients/push_ledger.ts",
    from: "this.#sent?.noteSettled(record)",
    to: "{}",
  }],
}, {
  name: "producers: client fails a record whose ack was lost",
  job: "integration/producers/producers",
  filter: "ack was lost",
  edits: [{
    file: "clients/push_ledger.ts",
    from: "this.#noteUnanswered();",
    to: "",
  }],
}, {
  name: "producers: a lost answer hides the used number of another producer",
  job: "integration/producers/producers",
  filter: "hides no record",
  edits: [{
    file: "lib/core/flow/admission/admission.ts",
    from: "sequence < window.ownFrom",
    to: "false",
  }],
}, {
  name: "producers: a lost answer hides a number that the client has used",
  job: "integration/producers/producers",
  filter: "hides no record",
  edits: [{
    file: "clients/sent_records.ts",
    from: " && !this.#late.has(record)",
    to: "",
  }],
}, {
  name: "keys: the router replaces the key of a record",
  job: "lib/core/records/record_rewriter",
  filter: "hasBareIds",
  edits: [{
    file: "proto/usual_records.ts",
    from: "if (pos !== idEnd) columns.hasBareIds = false;",
    to: "",
  }],
}, {
  name: "producers: a new record gets the key of a used number",
  job: "integration/producers/producers",
  filter: "only the same record",
  edits: [{
    file: "lib/core/flow/admission/batch_intake.ts",
    from: "isPushed && !replays",
    to: "false",
  }],
}, {
  name: "producers: a dead letter forgets the checksum of its key",
  job: "integration/producers/producers",
  filter: "as a dead letter",
  edits: [{
    file: "lib/core/flow/admission/stage_entry.ts",
    from: "batch.checksums = entry.checksums;",
    to: "",
  }],
}, {
  name: "producers: a sidecar hands a record over without its checksum",
  job: "integration/producers/producers",
  filter: "a consumer behind",
  edits: [{
    file: "lib/core/flow/calls/relay_call.ts",
    from: "if (!lacksKeys) return undefined;",
    to: "return undefined;",
  }],
}, {
  name: "producers: fresh events take the numbers of a log",
  job: "integration/producers/producers",
  filter: "after fresh events",
  edits: [{
    file: "clients/fresh_events.ts",
    from: "const partition = this.#partition;",
    to: "const partition = 0;",
  }],
}, {
  name: "producers: sidecar accepts a record that it drops",
  job: "integration/producers/producers",
  filter: "says so",
  edits: [{
    file: "lib/core/flow/acks/record_acks.ts",
    from: "if (isFlagged)",
    to: "if (false)",
  }],
}, {
  name: "producers: flow stores the offset of each fresh partition",
  job: "integration/producers/producers",
  filter: "several producers",
  edits: [{
    file: "lib/core/flow/acks/offset_committer.ts",
    from: "if (window.isFresh)",
    to: "if (false)",
  }],
}, {
  name: "producers: flow drops a fresh event that another thread has overtaken",
  job: "integration/producers/producers",
  filter: "out of order",
  edits: [{
    file: "lib/core/flow/admission/admission.ts",
    from: "if (window.isFresh) return !findsNumbers;",
    to: "if (window.isFresh) return false;",
  }],
}, {
  name: "retries: flow drops a plain producer's new record with a used number",
  job: "lib/core/flow/caller_retries",
  filter: "counts from 1",
  edits: [{
    file: "lib/core/flow/admission/admission.ts",
    from: "pulledFrom !== undefined || replays",
    to: "true",
  }],
}, {
  name: "retries: flow delivers each attempt",
  job: "lib/core/flow/caller_retries",
  filter: "joins a retry",
  edits: [{
    file: "lib/core/flow/admission/admission.ts",
    from: "earlier !== newRecord",
    to: "false",
  }],
}, {
  name: "retries: flow takes other content for a retry",
  job: "lib/core/flow/caller_retries",
  filter: "other content",
  edits: [{
    file: "lib/core/flow/admission/retries.ts",
    from: "batch.retries!.digestOf(at) === this.digestOf(place)",
    to: "true",
  }],
}, {
  name: "retries: flow forgets a record whose caller has left",
  job: "lib/core/flow/caller_retries",
  filter: "has left",
  edits: [{
    file: "lib/core/flow/acks/ack_tracker.ts",
    from: "isLeft && !removed",
    to: "false",
  }],
}, {
  name: "retries: an edit leaves the settled records known",
  job: "lib/core/flow/caller_retries",
  filter: "across an edit",
  edits: [{
    file: "lib/core/flow/admission/sources.ts",
    from: "before && changesWork(before, config)",
    to: "false",
  }],
}, {
  name: "retries: a record stays known after the ack of its retry",
  job: "lib/core/flow/caller_retries",
  filter: "across an edit",
  edits: [{
    file: "lib/core/flow/admission/retries.ts",
    from: "if (!this.#hasOldNumbers) digests.delete(key);",
    to: "",
  }],
}, {
  name: "resets: an earlier read saves over a restored cursor",
  job: "lib/router/hosting/stages/replicated_cursors",
  edits: [{
    file: "lib/sdk/cursors/cursor_store.ts",
    from: "await store.restoredAt?.() !== saved.restoredAt",
    to: "false",
  }],
}, {
  name: "resets: a read whose records wait outlasts a restore",
  job: "integration/backup/waiting_restore",
  edits: [{
    file: "lib/router/pipelines_port.ts",
    from: "pulls.restored();",
    to: "",
  }],
}, {
  name: "retries: client takes a rejected event for settled",
  job: "clients/push_retries",
  filter: "Rejected",
  edits: [{
    file: "clients/push_retries.ts",
    from: "outcome && !isRejected(outcome)",
    to: "outcome",
  }],
}, {
  name: "retries: client sends the rest of a rejected push",
  job: "clients/push_retries",
  filter: "no further",
  edits: [{
    file: "clients/push_ledger.ts",
    from: 'if (push.kind !== "numbered")',
    to: "if (false)",
  }],
}, {
  name: "retries: a port delivers each attempt",
  job: "lib/router/hosting/worker/request_retries",
  filter: "once",
  edits: [{
    file: "lib/router/hosting/worker/request_retries.ts",
    from: "open.isLeft && reasons.length === 0",
    to: "false",
  }],
}, {
  name: "retries: otlp without split delivers each attempt",
  job: "integration/otlp/otlp",
  filter: "without split",
  edits: [{
    file: "lib/connectors/otlp/source.ts",
    from: "...openKeys.take(digest([signal, payload])),",
    to: "key: crypto.randomUUID(),",
  }],
}, {
  name: "producers: client closes before its offset is stored",
  job: "integration/producers/producer_kills",
  edits: [{
    file: "clients/push_connection.ts",
    from: "await inTime(pushCloseMs, this.#pushing!);",
    to: "",
  }],
}, {
  name: "flow keeps a batch that arrives after the end of its stream",
  job: "lib/core/flow/flow",
  filter: "after its stream's end",
  edits: [{
    file: "lib/core/flow/admission/source_session.ts",
    from:
      "if (this.closed) context.ports.release(bytes);\n    return !this.closed;",
    to: "return true;",
  }],
}, {
  name: "flow gives differing results to records with equal ids in order",
  job: "lib/core/flow/calls/equal_ids",
  edits: [{
    file: "lib/core/flow/calls/result_pairs.ts",
    from: "new Set(results.map(outcomeOf)).size > 1",
    to: "false",
  }],
}, {
  name: "flow repeats an unclear record behind newer ones of its key",
  job: "lib/core/flow/calls/equal_ids",
  edits: [{
    file: "lib/core/flow/calls/sink_call.ts",
    from: "if (batch.wasUnclear) this.#repeatSuccessors();",
    to: "",
  }],
}, {
  name: "flow settles the records of a batch that a sink has rolled back",
  job: "lib/core/flow/calls/equal_ids",
  edits: [{
    file: "lib/core/flow/calls/sink_call.ts",
    from: "view.status !== WriteStatus.Failed",
    to: "true",
  }],
}, {
  name: "push gives an ack to another record with the same number",
  job: "clients/push_ledger",
  edits: [{
    file: "clients/push_ledger.ts",
    from: "if (isRepeat(record.id!)) break;",
    to: "",
  }],
}, {
  name: "flow does not repeat a failed commit of offsets",
  job: "lib/core/flow/offsets",
  edits: [{
    file: "lib/core/flow/acks/offset_committer.ts",
    from: "if (committed || window.raised) continue;",
    to: "continue;",
  }],
}, {
  name: "flow settles dead letters that the store had no room for",
  job: "lib/core/flow/letters",
  edits: [{
    file: "lib/core/flow/stages/dead_letter_queue.ts",
    from: "this.#stored(queue, stored)",
    to: "this.#stored(queue, batch.length)",
  }],
}, {
  // Undoes a fix of aaa96ab6.
  name: "dedupe remembers the key of a dropped record",
  job: "lib/core/flow/dedupe",
  filter: "dropped in an outage",
  edits: [{
    file: "lib/core/flow/stages/batch_outcomes.ts",
    from:
      "if (dropped.length > 0) noteMissed(this.#stage, batch.slotsOf(dropped));",
    to: "",
  }],
}, {
  name: "cursor passes the unsettled records of a batch",
  job: "lib/sdk/cursors/cursor_ledger",
  edits: [{
    file: "lib/sdk/cursors/cursor_ledger.ts",
    from: "Math.min(to, this.#oldest) - from - 1",
    to: "to - from - 1",
  }],
}, {
  // Undoes a fix of 2dbfb2d1.
  name: "cursor goes back when a partition moves",
  job: "lib/sdk/cursor_pulls",
  filter: "does not set back",
  edits: [{
    file: "lib/sdk/cursors/cursor_read.ts",
    from: "latest?.cursor !== before?.cursor ||",
    to: "",
  }],
}, {
  name: "source passes a gap that nobody has accepted",
  job: "lib/router/hosting/worker/gap_gate",
  edits: [{
    file: "lib/router/hosting/worker/gap_gate.ts",
    from: "    hadGap = await gaps.pass(partition, signal);\n  }",
    to: "  }",
  }],
}, {
  name: "buffer acknowledges a batch that NATS has stored in part",
  job: "integration/buffer/drivers",
  filter: "buffer splits at max_payload",
  edits: [{
    file: "lib/connectors/shared/buffer/write.ts",
    from: "this.#refusals.concat(rest.map((i) => failureAt(i)))",
    to: "this.#refusals",
  }],
}, {
  name: "a frame from NATS shares the memory of the next read",
  job: "lib/connectors/nats/frames",
  filter: "Frames keeps each operation whole",
  edits: [{
    file: "lib/connectors/nats/frames.ts",
    from: "bytes.slice(at) : none",
    to: "bytes.subarray(at) : none",
  }],
}, {
  name: "sidecar settles a dead letter that no router has stored",
  job: "lib/sidecar/cluster_letters",
  edits: [{
    file: "lib/sidecar/cluster_letters.ts",
    from: "await this.#keep(letters);",
    to: "await this.#keep(letters).catch(() => {});",
  }],
}, {
  // Undoes a fix of be803402.
  name: "sidecar commits no offset after a reset",
  job: "lib/sidecar/sidecar_offsets",
  edits: [{
    file: "lib/sidecar/sidecar_offsets.ts",
    from: "else await this.#followReset(sourceId, partition);",
    to: "",
  }],
}, {
  name: "sidecar admits a late batch of a source that has moved",
  job: "lib/sidecar/source_places",
  edits: [{
    file: "lib/sidecar/source_places.ts",
    from: "user.abandon();\n    await",
    to: "user.leave();\n    await",
  }],
}, {
  name: "sidecar lends its token to a caller",
  job: "integration/sidecar/sidecar_sources",
  filter: "does not gain",
  edits: [{
    file: "lib/sidecar/router_pass.ts",
    from: "vouches ? undefined : anonymous",
    to: "undefined",
  }],
}, {
  name: "sidecar leaves records that one of two sinks has",
  job: "integration/sidecar/sidecar_sources",
  filter: "another stage has got",
  edits: [{
    file: "lib/sidecar/pod_sources.ts",
    from: "!assigned.isEntrance(pipelineId, stageId)",
    to: "false",
  }],
}, {
  name: "sidecar stops in the middle of a call",
  job: "integration/sidecar/sidecar_sources",
  filter: "under a backlog",
  edits: [{
    file: "lib/sidecar/pod_sources.ts",
    from: "flow.stageHolds.holdBacklogs(options.drainTimeoutMs / 4);",
    to: "",
  }],
}, {
  name: "once replaces a table although one source had no input",
  job: "integration/replace/once",
  filter: "only by all of its input",
  edits: [{
    file: "lib/router/once/replaced_tables.ts",
    from: "!empty && written > 0)",
    to: "written > 0)",
  }],
}, {
  name: "replace gives a column the type of one night's values",
  job: "integration/replace/tables",
  filter: "replace in ",
  edits: [{
    file: "lib/connectors/shared/sql/column_types.ts",
    from: "usual ? this.#kept(usual, fresh) : fresh",
    to: "fresh",
  }],
}, {
  name: "replace takes no widening back",
  job: "integration/replace/tables",
  filter: "replace in ",
  edits: [{
    file: "lib/connectors/sqlite/replace/tables.ts",
    from: "chosen && infersTypes",
    to: "chosen && !infersTypes",
  }],
}, {
  name: "two paths bring a producer's key to one service",
  job: "integration/flow/shared_keys",
  edits: [{
    file: "lib/pipelines/plan/producer_keys.ts",
    from: "paths.meet(forks, at, overlapping.map((it) => it.at))",
    to: "false",
  }],
}, {
  name: "two pipelines bring a producer's key to one service",
  job: "integration/flow/shared_keys",
  edits: [{
    file: "lib/pipelines/plan/shared_uses.ts",
    from: "...producerKeyNames(plan), ",
    to: "",
  }],
}, {
  name: "two paths bring a producer's key to a pulled sink",
  job: "integration/flow/shared_keys",
  edits: [{
    file: "lib/pipelines/plan/producer_keys.ts",
    from: "if (isPulled(config))",
    to: "if (false)",
  }],
}, {
  name: "a path behind a condition brings a producer's key again",
  job: "integration/flow/shared_keys",
  edits: [{
    file: "lib/pipelines/plan/forks.ts",
    from: "Map.groupBy(edges, ",
    to: "Map.groupBy(edges.filter((it) => !it.condition), ",
  }],
}, {
  name: "the parts of a split share a key at a sink that states nothing",
  job: "integration/flow/shared_keys",
  filter: "states nothing",
  edits: [{
    file: "lib/core/flow/calls/sink_call.ts",
    from: "this.#mayShareKeys() ||",
    to: "needsKeys && this.#mayShareKeys() ||",
  }],
}, {
  name: "an edit adds a second path to a stored stage",
  job: "integration/flow/shared_keys",
  filter: "a stored sink",
  edits: [{
    file: "lib/pipelines/plan/key_collisions.ts",
    from: "acceptedIds.has(id)",
    to: "before",
  }],
}, {
  name: "webhooks with different paths are refused for their keys",
  job: "lib/pipelines/plan/key_collisions",
  edits: [{
    file: "lib/connectors/http/definition.ts",
    from: "keySalt: options.path,",
    to: "",
  }],
}, {
  name: "a producer's key changes at a stored stage",
  job: "integration/flow/shared_keys",
  edits: [{
    file: "lib/pipelines/plan/key_collisions.ts",
    from: ".difference(storedIds)",
    to: "",
  }],
}, {
  name: "the successor of a pruned pipeline is refused for its keys",
  job: "integration/flow/shared_keys",
  edits: [{
    file: "lib/pipelines/plan/shared_uses.ts",
    from: "[pipelines.get(id), ...replaced]",
    to: "[pipelines.get(id)]",
  }],
}, {
  name: "reused buffers: a TLS connection ends before its last frames",
  job: "lib/core/net/http2/joined_writes",
  edits: [{
    file: "lib/core/net/http2/socket_writer.ts",
    from: "this.#write();\n    this.#joined.flush();",
    to: "this.#write();",
  }],
}, {
  name: "reused buffers: a Push call overwrites the events of another",
  job: "lib/router/event_intake",
  filter: "reused",
  edits: [{
    file: "lib/router/handlers/source/events/event_batch.ts",
    from: "copyOf(records.written)",
    to: "records.written",
  }],
}, {
  name: "resends: flow remembers a record past a restore",
  job: "lib/core/flow/caller_retries",
  filter: "at a restore",
  edits: [{
    file: "lib/core/flow/admission/sources.ts",
    from: "      source.retryScope.end();\n      for",
    to: "      for",
  }],
}, {
  name: "resends: flow remembers a record past a reset",
  job: "integration/producers/resends",
  filter: "a Push call",
  edits: [{
    file: "lib/core/flow/admission/sources.ts",
    from: "source.pusher = undefined;\n    source.retryScope.end();",
    to: "source.pusher = undefined;",
  }],
}, {
  name: "resends: flow remembers a record past its pipeline",
  job: "integration/producers/resends",
  filter: "a Push call",
  edits: [{
    file: "lib/router/pipelines_port.ts",
    from: "flow.forgetRetries(pipelineId);",
    to: "",
  }],
}, {
  name: "resends: flow trusts the old number of a client",
  job: "integration/producers/resends",
  filter: "a client",
  edits: [{
    file: "lib/core/flow/admission/admission.ts",
    from: "retries?.mayBeOutdated(window, place)",
    to: "false",
  }],
}, {
  name: "resends: flow lets the rest of a series pass its rejected batch",
  job: "lib/core/flow/caller_retries",
  filter: "rest of a series",
  edits: [{
    file: "lib/core/flow/admission/refused_series.ts",
    from: "this.#series.push(series);",
    to: "",
  }],
}, {
  name: "resends: client gives pushAll no series",
  job: "integration/producers/retries",
  filter: "across a resume",
  edits: [{
    file: "clients/source_client.ts",
    from: "this.#series.set(batch, series);",
    to: "",
  }],
}, {
  name: "resends: a port remembers a request past a restore",
  job: "integration/producers/resends",
  filter: "a webhook",
  edits: [{
    file: "lib/router/pipelines_port.ts",
    from: "source.forgetRetries();",
    to: "void source;",
  }],
}, {
  name: "resends: the retry of a webhook is delivered after a pause",
  job: "integration/producers/paused_port",
  filter: "after a pause",
  edits: [{
    file: "lib/core/pull/local_attempt.ts",
    from: 'hasSenders: local.source.partitions === "local",',
    to: "",
  }],
}, {
  name: "resends: a closed port forgets the settled part of a request",
  job: "integration/producers/paused_port",
  filter: "after a pause",
  edits: [{
    file: "lib/core/pull/local_attempt.ts",
    from: "retries!.rememberSettled();",
    to: "void retries;",
  }],
}, {
  name: "resets: a sidecar drops a resend after a restore",
  job: "integration/producers/resends",
  filter: "a sidecar",
  edits: [{
    file: "lib/sidecar/cluster_assignments.ts",
    from: "      onRestore(Number(restoredAt));",
    to: "      void onRestore;",
  }],
}, {
  name: "resends: a sidecar drops a resend after a discard",
  job: "integration/producers/resends",
  filter: "none after its replay",
  edits: [{
    file: "lib/sidecar/cluster_assignments.ts",
    from: "onDiscard(pipelineId);",
    to: "void onDiscard;",
  }],
}, {
  name: "resends: a client joins a settled event to its push in flight",
  job: "integration/producers/resends",
  filter: "a push in flight",
  edits: [{
    file: "clients/push_retries.ts",
    from: "this.#inFlight(digest);",
    to: "this.#open.get(digest);",
  }],
}, {
  name: "restore: the resends of a source service count as duplicates",
  job: "integration/backup/waiting_cluster",
  edits: [{
    file: "lib/core/flow/restored_offsets.ts",
    from: "partition < freshPartitionMin ? stored.restoredAt() : 0;",
    to: "0;",
  }],
}, {
  name: "restore: waiting records raise a restored offset",
  job: "integration/backup/waiting_cluster",
  edits: [{
    file: "lib/core/flow/restored_offsets.ts",
    from: "epoch > lowest ? [position] : [];",
    to: "[position];",
  }],
}, {
  name: "restore: a sidecar reads on",
  job: "integration/backup/sidecar_restore",
  edits: [{
    file: "lib/sidecar/running_sidecar.ts",
    from: "offsets.restored(restoredAt);",
    to: "void restoredAt;",
  }],
}, {
  name: "resets: a restore has no number",
  job: "lib/router/note_restores",
  edits: [{
    file: "lib/core/cluster/state/state.ts",
    from: "      this.#restoredAt = this.#commands;\n",
    to: "",
  }],
}, {
  name: "resets: a buffer drops the resend of a record that was in flight",
  job: "lib/core/flow/calls/write_mark",
  edits: [{
    file: "lib/core/flow/calls/write_mark.ts",
    from: "known.getOrInsertComputed(window, isPresent)",
    to: "true",
  }],
}, {
  name: "resets: a buffer drops what a source sends after its ack",
  job: "integration/buffer/resets",
  filter: "after its ack",
  edits: [{
    file: "lib/core/flow/calls/write_mark.ts",
    from: "nextMark(clock.nowMs());",
    to: "2 ** 50;",
  }],
}, {
  name: "resets: a buffer takes two events of one write for the same",
  job: "integration/buffer/resets",
  filter: "reports again",
  edits: [{
    file: "lib/connectors/shared/buffer/unpacker.ts",
    from: "crc32cIn(view, reader.pos, reader.valueEnd) ^ mark",
    to: "mark | 0",
  }],
}, {
  name:
    "resets: a buffer drops the resend of a record that waited through a restore",
  job: "lib/core/flow/calls/write_mark",
  edits: [{
    file: "lib/core/flow/calls/write_mark.ts",
    from: "tracker.batchOf(slot).restoredAt !== restoredAt",
    to: "false",
  }],
}, {
  name: "resets: a snapshot lacks a restore that is only in the log",
  job: "stored/edf80b90a_restore",
  edits: [{
    file: "lib/router/running_router.ts",
    from: "started.add(noteRestores(node.replicated));",
    to: "void noteRestores;",
  }],
}, {
  name: "resets: a snapshot lacks a restore of the running router",
  job: "lib/router/note_restores",
  edits: [{
    file: "lib/router/note_restores.ts",
    from: "if (!isBehind(error)) return;",
    to: "if (isBehind(error)) return;",
  }],
}];
