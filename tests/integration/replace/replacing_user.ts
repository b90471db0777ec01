/** Prints why the user "nobody" could not replace the parts of a folder. */
import process from "node:process";
import { fileSink } from "../../../lib/connectors/file/definition.ts";
import { oldParts } from "../../../lib/connectors/file/drafts/destination.ts";
import { DiskDestination } from "../../../lib/connectors/file/drafts/disk_destination.ts";
import { optionsOf } from "../../fixtures/drivers/direct_stage.ts";

const folder = `${Deno.args[0]}/`;
const options = optionsOf(fileSink, { folder, replace: true });
process.setuid!(65_534);
await oldParts(new DiskDestination(options), folder, options)
  .catch(({ message }) => process.stdout.write(message));
