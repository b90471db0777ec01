/** Faults that misread what a release has stored. */
import type { Mutant } from "./mutant.ts";

export const storedFormMutants: readonly Mutant[] = [{
  name: "stored forms: a replay forgets the sinks that had its record",
  job: "stored/bbfb0e626_data",
  filter: "a data directory",
  edits: [{
    file: "lib/router/dead_letters/replay_notes.ts",
    from: '"letters.replayed"',
    to: '"letters.receipts"',
  }],
}, {
  name: "stored forms: a cursor of files loses the bookmark of its lost files",
  job: "stored/bbfb0e626_delta",
  filter: "in a folder",
  edits: [{
    file: "lib/connectors/file/file_cursor.ts",
    from: "texts.map((text) =>",
    to: 'texts.filter((text) => !text.startsWith("0-0:")).map((text) =>',
  }],
}, {
  name:
    "stored forms: a cursor of a bucket loses the version of its lost objects",
  job: "stored/bbfb0e626_delta",
  filter: "in a bucket",
  edits: [{
    file: "lib/connectors/s3/object_cursor.ts",
    from: '!each.endsWith("!")',
    to: "!/(!|-0)$/.test(each)",
  }],
}, {
  name: "stored forms: the chart draws new tokens beside a stored Secret",
  job: "stored/bbfb0e626_chart",
  edits: [{
    file: "docs/deploy/chart/templates/secrets.yaml",
    from: "{{- if not $sidecarData }}",
    to: '{{- if not (hasKey ($sidecarData | default dict) "token") }}',
  }],
}];
