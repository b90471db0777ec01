/** LibreOffice Calc. `.ci/servers/calc` installs it. */
import { existsSync } from "node:fs";
import { assert } from "@std/assert";

const home = "/usr/lib/libreoffice/program";

/** The reason why Calc cannot run, or undefined. */
export const calcMissing: string | undefined = existsSync(`${home}/scalc`)
  ? undefined
  : "LibreOffice Calc is not installed; run .ci/servers/calc";

/** Has Calc recalculate all formulas of each workbook that it opens. */
const settings = `<oor:items xmlns:oor="http://openoffice.org/2001/registry">
  <item oor:path="/org.openoffice.Office.Calc/Formula/Load">
    <prop oor:name="OOXMLRecalcMode"><value>0</value></prop>
  </item>
</oor:items>`;

/** Saves files of a folder in another format, into its subfolder `calc`. */
export async function saveAs(
  format: string,
  folder: string,
  ...files: readonly string[]
): Promise<void> {
  const user = `${folder}/.calc/user`;
  if (!existsSync(user)) {
    Deno.mkdirSync(user, { recursive: true });
    Deno.writeTextFileSync(`${user}/registrymodifications.xcu`, settings);
  }
  const { success, stderr } = await new Deno.Command(`${home}/soffice`, {
    args: [
      `-env:UserInstallation=file://${folder}/.calc`,
      ...["--headless", "--convert-to", format, "--outdir", "calc", ...files],
    ],
    cwd: folder,
    env: { LC_ALL: "C.UTF-8" },
  }).output();
  assert(success, new TextDecoder().decode(stderr));
}
