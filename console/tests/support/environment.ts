export const TANDEM_URL = process.env.TANDEM_URL ?? "http://127.0.0.1:8080";
export const TANDEM_TOKEN = process.env.TANDEM_TOKEN ?? "";
export const CONSOLE_URL = process.env.CONSOLE_URL ?? TANDEM_URL;

export const LAUNCH_OPTIONS = {
  executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
  args: [
    // Emulating a GPU takes more CPU time than drawing without one.
    "--disable-gpu",
    "--use-fake-device-for-media-stream",
    "--use-fake-ui-for-media-stream",
    "--allow-loopback-in-peer-connection",
    "--autoplay-policy=no-user-gesture-required",
  ],
};
