/** What the commands `copy` and `peek` know about an argument such as a path or the URL of a database. */
import type { System } from "../../../base/systems.ts";

export interface Address {
  readonly connector: string;
  /** Set if another connector writes it. */
  readonly sinkConnector?: string;
  /** It has no login, and is equal for two addresses of one place. A place inside of it continues it with "/". */
  readonly place: string;
  /** For a pattern: true if it reads this place. */
  readonly matches?: (place: string) => boolean;
  /** The options that read it. Those of a database lack the table. */
  readonly source: object;
  /** The options that write it, or the reason why it is no target. */
  readonly sink: object | string;
  /** For a folder: the options that give each table a file or a folder of its own. */
  readonly sinkOfTables?: (table: string, format: string) => object;
  /** The name of its file, folder or topic. */
  readonly name?: string | undefined;
  /** The name with the escapes of its URL. An existing table can be named after it. */
  readonly formerName?: string;
  readonly isDownload?: boolean;
  /** True for a path at which the disk has nothing yet. */
  readonly isMissing?: boolean;
  /** The environment variables that have added settings to its URL. */
  readonly variables?: readonly string[];
  /** True if the options for reading files apply. */
  readonly hasFiles?: boolean;
  /** True if it can be read only once, or only at a cost: a pipe or a download. */
  readonly isStream?: boolean;
  /** True if a column can have values of several kinds, so that it is read with `types: auto`. */
  readonly hasLooseTypes?: boolean;
  /** True if, as a target, its name has no format. */
  readonly lacksFormat?: boolean;
  readonly database?: Database;
  /** Set if the argument could also mean another place. */
  readonly warning?: string | undefined;
}

export interface Database {
  /** With `kept`, the schemas of a source become schemas here. With `none`, a dot is a part of a table's name. */
  readonly schemas: "kept" | "named" | "none";
  /** True if its source and its sink have the option `connections`. */
  readonly hasConnections?: boolean;
  /** True if it reads a name without quotes in lower case, and can have a table for each spelling. */
  readonly foldsNames?: boolean;
  /** Quotes a name in a statement. */
  readonly quoted: (name: string) => string;
  /** A query for the `table` and the number of `columns` of each table and view. */
  readonly tablesQuery: string;
  /** A query for the `CatalogTable`s that belong to no extension. */
  readonly userTablesQuery: string;
  /** A query for the `CatalogTable`s that get a target only with `own_tables`. */
  readonly dependentTablesQuery?: string;
  /**
   * A query for the columns of the tables with this name in any letter case, or of all tables. Its rows are
   * `CatalogColumn`s, in the order of each table.
   */
  readonly columnsQuery: (table?: string) => string;
}

export interface CatalogTable {
  readonly schema: string;
  /** True if a name without a schema finds the table. */
  readonly visible: boolean | number;
  readonly table: string;
}

export interface CatalogColumn extends CatalogTable {
  readonly column: string;
  readonly type: string;
}

/** The sections of `~/.aws/config` and `~/.aws/credentials`, by name. */
export type AwsProfiles = Readonly<
  Record<string, Readonly<Record<string, string | undefined>>>
>;

/** What an address depends on. */
export interface Surroundings {
  readonly variables: Readonly<Record<string, string>>;
  readonly awsProfiles?: AwsProfiles;
  /** It decides how paths are written. @default "unix" */
  readonly system?: System;
  /** `real` is absolute, and has no links. `start` has the first bytes of a plain file. */
  readonly fileAt: (path: string) => {
    readonly real: string;
    readonly kind: "folder" | "file" | undefined;
    readonly start: string;
  };
}

/** Says that these `variables` of an address count. */
export function variablesText(names: readonly string[]): string {
  return `The URL gets settings from ${
    names.join(", ")
  }. To use the URL alone, unset ${
    names.length > 1 ? "these variables" : "this variable"
  }`;
}
