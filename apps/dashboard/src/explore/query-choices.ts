/** An entry of the metric browser or of the query history. */
export interface QueryChoice {
  readonly name: string;
  readonly type?: string;
  readonly help?: string;
  readonly query: string;
}

/** Returns the choices that contain every word of `find`: an equal name first, then matches in the name. */
export function findChoices(choices: readonly QueryChoice[], find: string): QueryChoice[] {
  const words = find.toLowerCase().split(/\s+/);
  const matches = (text: string): boolean => words.every((word) => text.toLowerCase().includes(word));
  const byName: QueryChoice[] = [];
  const byHelp: QueryChoice[] = [];
  for (const choice of choices) {
    const { name, type = '', help = '' } = choice;
    if (name === find.trim()) byName.unshift(choice);
    else if (matches(name)) byName.push(choice);
    else if (matches(`${name} ${type} ${help}`)) byHelp.push(choice);
  }
  return [...byName, ...byHelp];
}
