// The built-in prompts that suit a greeting or music on hold. prompts/en.txt lists all of them.

export const BUILT_IN = [
  { name: "welcome", label: "Welcome menu" },
  { name: "leave-a-message", label: "Please leave a message" },
  { name: "not-available", label: "Nobody can take your call" },
  { name: "please-hold", label: "Please hold the line" },
  { name: "one-moment", label: "One moment, please" },
  { name: "call-recorded", label: "This call is recorded" },
  { name: "enter-number", label: "Enter your number" },
  { name: "enter-pin", label: "Enter your PIN" },
  { name: "invalid-choice", label: "Invalid choice" },
  { name: "invalid-entry", label: "Invalid entry" },
  { name: "the-answer-is", label: "The answer is" },
  { name: "goodbye", label: "Goodbye" },
  { name: "hold-music", label: "Default music on hold" },
  { name: "ringing", label: "Ringback tone" },
  { name: "beep", label: "Beep" },
];
