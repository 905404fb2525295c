export { parseBoolean } from './parse-boolean.ts';
export { parseCount } from './parse-count.ts';
export { parseYamlValues, type LineError } from './parse-yaml.ts';
export { YamlTree, type Entry, type Fields } from './yaml-tree.ts';
