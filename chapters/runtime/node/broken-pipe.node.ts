/**
 * Exits quietly when the reader closes the pipe, as `head` does. The exit code is 1, because an unfinished run is not a
 * pass.
 */
export function exitOnBrokenPipe(): void {
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') throw error;
    process.exit(1);
  });
}
