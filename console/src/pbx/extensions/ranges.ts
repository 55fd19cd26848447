/** The extensions that a text such as "201-225, 230" names. */
export function extensionsIn(text: string, extensions: string[]): string[] {
  const ranges = [...text.matchAll(/(\d+)(?:\s*[-–]\s*(\d+))?/g)];
  return extensions.filter((one) =>
    ranges.some(([, first, last]) => (last ? Number(first) <= +one && +one <= Number(last) : first === one)),
  );
}
