// Runs the TypeScript examples of a README as they are printed, so that a spec never tests a copy.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const EXAMPLE = /^```ts\n([^]*?)^```$/gm;
/** `EXPRESSION; // => VALUE`, optionally followed by `// remark`. */
const CLAIM = /^(\s*)(\S.*); \/\/ => (.+?)(?: +\/\/ .*)?$/gm;

export function readReadmeExamples(readme, replace = {}) {
  return Array.from(readFileSync(readme, 'utf8').matchAll(EXAMPLE), ([, example]) => {
    let code = example.replace(CLAIM, '$1checkClaim($2, $3);');
    for (const [text, replacement] of Object.entries(replace))
      code = code.replaceAll(text, () => replacement);
    return code;
  });
}

export async function runReadmeExamples(readme, { replace = {}, only } = {}) {
  const path = fileURLToPath(readme);
  const examples = readReadmeExamples(readme, replace);
  // Inside the package, so that its own name and its dependencies resolve.
  mkdirSync(join(dirname(path), 'test-results'), { recursive: true });
  const folder = mkdtempSync(join(dirname(path), 'test-results', 'readme-'));
  let claims = 0;
  try {
    for (const [i, example] of examples.entries()) {
      if (only !== undefined && !only.includes(i)) continue;
      const file = join(folder, `example-${i}.ts`);
      writeFileSync(file, instrument(example));
      claims += (await import(file)).checkedClaims;
    }
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
  return claims;
}

/** The header stays on the first line, so that a stack trace has the line numbers of the example. */
function instrument(example) {
  const header = [
    "import { expect as expectClaim } from 'vitest';",
    'export let checkedClaims = 0;',
    'const checkClaim = (actual, claimed) => (checkedClaims++, expectClaim(actual).toEqual(claimed));',
  ];
  return header.join(' ') + example;
}
