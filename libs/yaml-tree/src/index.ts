export { YamlTree, type Entry, type Fields, type LineError } from './yaml-tree.ts';
