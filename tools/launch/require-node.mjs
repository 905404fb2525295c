// Exits with 1 on a Node.js that is too old. Entry points import this module before any other, and every
// bundle has a copy. Old versions must be able to parse it, so it uses no recent syntax.
const NODE_MAJOR_MIN = 26;

if (parseInt(process.versions.node, 10) < NODE_MAJOR_MIN) {
  const problem = `${process.execPath} is ${process.versions.node}`;
  const remedy = 'install a current version from https://nodejs.org';
  console.error(`ringwatch needs Node.js ${NODE_MAJOR_MIN} or later, and ${problem}: ${remedy}`);
  process.exit(1);
}
