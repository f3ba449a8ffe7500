//! Replaces the payload codec, which encrypts and offloads variables, in a build without the feature `codec`. It has the methods of
//! `codec/hooks.rs`, so that callers need no `cfg`, and passes all values through unchanged.

use crate::contract::millrace::v1::{JournalEntry, NewEntry};
use crate::{Client, Error};

#[derive(Debug, Clone, Default)]
pub(crate) struct Coding(());

impl Coding {
    pub(crate) fn is_on(&self) -> bool {
        false
    }

    pub(crate) fn fresh(&self) -> Self {
        Self(())
    }

    pub(crate) fn unmarked(self) -> Self {
        self
    }

    pub(crate) fn writing_for(&self, _client: &Client, _tenant_id: &str) -> Self {
        Self(())
    }

    pub(crate) async fn encode_given(&self, variables: String, _keys: &[&str]) -> Result<String, Error> {
        Ok(variables)
    }

    pub(crate) fn subject_name(&self) -> Option<&str> {
        None
    }

    pub(crate) async fn encode(&self, variables: String) -> Result<String, Error> {
        Ok(variables)
    }

    pub(crate) async fn encode_with(&self, variables: String, _keys: &[&str]) -> Result<String, Error> {
        Ok(variables)
    }

    pub(crate) async fn encode_entries(&self, new: Vec<NewEntry>, _has_journal: bool) -> Result<Vec<NewEntry>, Error> {
        Ok(new)
    }

    pub(crate) async fn decode_entry(&self, entry: JournalEntry) -> Result<JournalEntry, Error> {
        Ok(entry)
    }

    pub(crate) async fn decode(&self, text: String, _names: Option<&'static [&'static str]>) -> Result<String, Error> {
        Ok(text)
    }

    pub(crate) async fn decode_job(&self, text: String, _names: Option<&'static [&'static str]>, _hides: bool) -> Result<String, Error> {
        Ok(text)
    }

    pub(crate) fn redact(&self, text: &str) -> String {
        text.to_owned()
    }

    pub(crate) fn redact_line(&self, text: &str) -> String {
        text.to_owned()
    }

    pub(crate) fn without_secrets(&self, text: &str) -> String {
        text.to_owned()
    }

    pub(crate) fn problem(&self, error: &serde_json::Error) -> String {
        error.to_string()
    }
}
