/** The trials of `table_test.ts` that need real servers. */
import { mysqlMissing } from "../connectors/servers/mysql.ts";
import { postgresMissing } from "../connectors/servers/postgres.ts";
import { redisMissing } from "../connectors/servers/redis.ts";
import { serverTrials } from "./trials/servers.ts";
import { testTrials } from "./trials/trial.ts";

const missing = redisMissing ?? postgresMissing ?? mysqlMissing("mariadb");

await testTrials(serverTrials, 1_000, missing);
