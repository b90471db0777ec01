/** Bugs that would change or drop a part of a file or a message, and report success. */
import type { Mutant } from "./mutant.ts";

export const cellMutants: readonly Mutant[] = [{
  name: "cells: a late text respells a table's floats",
  edits: [{
    file: "lib/connectors/shared/sql/widenings.ts",
    from: "(_, type) => losesSpelling(type)",
    to: "() => false",
  }],
  job: "integration/formats/late_texts",
  filter: "respells no cell",
}, {
  name: "cells: a late text respells the floats of Parquet",
  edits: [{
    file: "lib/connectors/shared/files/folder_schema.ts",
    from: "this.rewrites && keep_types !== false",
    to: "false",
  }],
  job: "integration/formats/cell_types",
  filter: "would respell",
}, {
  name: "cells: a late text follows an NA that became NULL",
  edits: [{
    file: "lib/connectors/shared/formats/cells/auto_column.ts",
    from: "!keepsSpelling(this.#reading)",
    to: "false",
  }],
  job: "lib/connectors/shared/formats/cells/readings",
  filter: "texts of a sheet",
}, {
  name: "cells: a sheet's numbers in text cells refuse a late text",
  edits: [{
    file: "lib/connectors/shared/formats/cells/readings.ts",
    from: "!assumed || isPlain",
    to: "!assumed",
  }],
  job: "lib/connectors/shared/formats/cells/readings",
  filter: "texts of a sheet",
}, {
  name: "cells: follow passes over a new archive",
  edits: [{
    file: "lib/connectors/file/skipped_archives.ts",
    from: "file.stopSkipping()",
    to: "file.mayBeUnread = false",
  }],
  job: "lib/connectors/file/skipped_archives",
  filter: "each archive once",
}, {
  name: "cells: follow reads a rotated log twice",
  edits: [{
    file: "lib/connectors/file/skipped_archives.ts",
    from: " || plain.has(start)",
    to: "",
  }],
  job: "lib/connectors/file/skipped_archives",
  filter: "each archive once",
}, {
  name: "cells: follow reads a grown archive from its start",
  edits: [{
    file: "lib/connectors/file/open_file.ts",
    from: "!(mayGoOn && await hasSum(this.handle, bookmark))",
    to: "true",
  }],
  job: "lib/connectors/file/skipped_archives",
  filter: "an archive that grows",
}, {
  name: "cells: a container's line loses its bytes",
  edits: [{
    file: "lib/connectors/file/log_events.ts",
    from: "bytesField(texts) + ",
    to: "",
  }],
  job: "integration/file/events",
  filter: "keeps odd lines",
}, {
  name: "cells: a source passes encrypted fields on",
  edits: [{
    file: "lib/connectors/shared/schemas/rules.ts",
    from: "return !isCondition;",
    to: "return false;",
  }],
  job: "lib/connectors/shared/schemas/registry",
  filter: "waits at a rule",
}, {
  name: "cells: a Protobuf field beyond its own schema is dropped",
  edits: [{
    file: "lib/connectors/shared/schemas/part_decoder.ts",
    from: ": refuseSkipped;",
    to: ": () => {};",
  }],
  job: "lib/connectors/shared/schemas/driver",
  filter: "own schema is unreadable",
}, {
  name: "cells: metadata named Nats- reaches the server as a command",
  edits: [{
    file: "lib/connectors/nats/sink.ts",
    from: "`Original-${name}`",
    to: "name",
  }],
  job: "integration/nats/nats",
  filter: "sends no commands",
}];
