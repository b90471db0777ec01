/** Defines `mysql`. */
import type { Connector } from "../../definition.ts";

export const mysql: Connector = {
  name: "mysql",
  summary:
    "Reads the changes of MySQL and MariaDB tables or the result of a query, writes rows, and looks them up.",
  libraries: ["mysql2"],
};
