/**
 * Makes a buffer over memory that is there, as `subarray` does, which spends most of its time on asking the
 * engine for that memory: for where one is made for each report.
 */
export const BufferView = Reflect.get(Buffer, Symbol.species) as new (
  memory: ArrayBufferLike,
  byteOffset: number,
  length: number,
) => Buffer;
