/** A file format of `ringwatch store export` and `import`. */
import type { FilePage, Pages, ReadOptions } from './text-file.ts';

export interface ReportFormat {
  /** Yields the content of a file with these reports. */
  encode(pages: Pages): AsyncIterable<string | Uint8Array>;
  /**
   * Yields the reports of a file, which a `JsonReportDecoder` then validates.
   * @param file a path, or `-` for standard input.
   * @throws {Failure} if the file is not in this format.
   */
  decode(file: string, options?: ReadOptions): AsyncIterable<FilePage>;
}
