/** The inventory of a copied table is a comment after its name in its CREATE statement. */
import { withoutInventory } from "../shared/sql/upkeep/inventory.ts";
import { partsOf } from "./replace/draft_sql.ts";

export function withInventory(tableSql: string, text: string): string {
  const { head } = partsOf(tableSql);
  const name = withoutInventory(head).replace("/* */ ", "");
  return `${name}/* ${text} */ ${tableSql.slice(head.length)}`;
}
