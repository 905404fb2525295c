export type PlantedBug = readonly [file: string, from: string, to: string];
export function importWithBug<Module>(sources: URL, bug: PlantedBug, entry?: string): Promise<Module>;
