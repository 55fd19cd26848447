//! The console and its softphone in Chromium.

mod softphone;
mod tasks;
mod turn;
