// Pure
/** A schema as a list of objects, each with the statements that pg_dump has for it. */

/** The key of the object that says who owns the database. */
export const databaseOwner = "owner of the database";

export interface SchemaObject {
  /** Names the object for people, and is equal in both databases: "index public.orders_total". */
  readonly key: string;
  /** As pg_dump calls it, or "NOT NULL", "SETTING" or "OWNER" for a part of its entries. */
  readonly kind: string;
  /** Without quotes. Empty for an object of the whole database. */
  readonly schema: string;
  /** The name in SQL. Empty if no statement needs it. */
  readonly name: string;
  /** Two objects are equal if this text is. */
  readonly text: string;
  readonly create: string;
  /** Empty if nothing is to do. Undefined if the object only goes with its host. */
  readonly drop: string | undefined;
  /** The keys of the objects that must exist first. */
  readonly needs: readonly string[];
  /** The object that this one is a part of, such as the table of an index. */
  readonly host?: string | undefined;
  /** True if the statement that creates the host also creates this part. */
  readonly isInline?: boolean;
  /** For a partition or its index: the partitioned table or index. */
  readonly parent?: string;
  /** For a table, also with the columns that it inherits. */
  readonly columns?: readonly Column[];
  /** For a table: what its definition has apart from columns and parts. */
  readonly frame?: string;
  /** The roles that its statements name. */
  readonly roles?: readonly string[];
  /** True if it would disturb the mirror, so it is created at the switch. */
  readonly isLate?: boolean;
}

export interface Column {
  /** The name in SQL. */
  readonly name: string;
  readonly type: string;
  /** Name, type, generation and collation. */
  readonly definition: string;
  readonly isGenerated: boolean;
}

/** What makes one object of the target equal to the source. It runs in one transaction. */
export interface Step {
  readonly key: string;
  readonly state: "missing" | "different" | "extra";
  readonly statements: readonly string[];
  readonly isLate: boolean;
  /** The keys of the objects that it creates from the source's definitions. */
  readonly creates: readonly string[];
  /** The objects that it drops, and that the source does not have. */
  readonly discards: readonly SchemaObject[];
  /** The tables whose rows it moves or whose columns it changes, as it expects to find them. */
  readonly alters: readonly SchemaObject[];
  /** The tables that it makes in the schema "conveyor", for data that only the target has. */
  readonly keeps: readonly string[];
  /** For a late step: what lets the mirror write again. */
  readonly undo?: readonly string[];
  /** For a late step: what finishes it while the application runs. */
  readonly validation?: readonly string[];
}
