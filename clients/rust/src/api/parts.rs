//! Walks a request or response of the typed API, at any depth. It fills in the default tenant, and passes the variables through the payload
//! codec, which encrypts and offloads values. The generated types implement `Visit` to present their fields.

use super::Json;
use crate::client::as_object;
use crate::{Client, Error};

pub(super) trait Visit {
    fn visit<'a>(&'a mut self, _parts: &mut Parts<'a>) {}
}

/// The fields that are encoded together: those of a message, or of one item in a list of commands.
#[derive(Default)]
struct Group<'a> {
    tenant_id: &'a str,
    /// Identifiers that the broker gets unencrypted. The codec checks that they contain no secret of the variables.
    keys: Vec<&'a str>,
    variables: Vec<&'a mut Json>,
}

pub(super) struct Parts<'a> {
    current: Group<'a>,
    items: Vec<Group<'a>>,
}

impl<'a> Parts<'a> {
    /// Collects the parts of a message, and gives it `tenant_id` wherever it names no tenant.
    pub(super) fn of(message: &'a mut dyn Visit, tenant_id: &'a str) -> Self {
        let mut parts = Self { current: Group { tenant_id, ..Group::default() }, items: Vec::new() };
        message.visit(&mut parts);
        parts
    }

    pub(super) fn tenant(&mut self, id: &'a mut String) {
        if id.is_empty() {
            id.push_str(self.current.tenant_id);
        }
        self.current.tenant_id = id;
    }

    #[allow(dead_code, reason = "the generator uses it when the contract has such a field")]
    pub(super) fn optional_tenant(&mut self, id: &'a mut Option<String>) {
        if id.is_some() || !self.current.tenant_id.is_empty() {
            self.tenant(id.get_or_insert_default());
        }
    }

    /// Creates an absent filter if the client has a tenant, so that the search stays within that tenant.
    pub(super) fn filter(&mut self, filter: &'a mut Option<impl Visit + Default>) {
        if !self.current.tenant_id.is_empty() {
            filter.get_or_insert_default();
        }
        filter.visit(self);
    }

    pub(super) fn items(&mut self, items: &'a mut [impl Visit]) {
        for item in items {
            self.items.extend(Self::of(item, self.current.tenant_id).groups());
        }
    }

    fn groups(mut self) -> Vec<Group<'a>> {
        self.items.push(self.current);
        self.items
    }

    pub(super) async fn encode(self, client: &Client) -> Result<(), Error> {
        for Group { tenant_id, keys, variables } in self.groups() {
            for json in variables {
                json.text()?;
                let plain = as_object(std::mem::take(&mut json.text)).map_err(Error::invalid)?;
                json.text = client.encode_for(tenant_id, plain, &keys).await?;
            }
        }
        Ok(())
    }

    /// Decodes all variables. A failure is stored in the value and does not fail the call: the command has had its effect, and one value
    /// whose key was deleted must not hide a whole page.
    pub(super) async fn decode(self, client: &Client) {
        for group in self.groups() {
            for json in group.variables {
                let coding = client.coding();
                json.is_secret = coding.is_on();
                match coding.decode(std::mem::take(&mut json.text), None).await {
                    Ok(plain) => json.text = plain,
                    Err(error) => json.problem = Some((error.code(), error.message().to_owned())),
                }
            }
        }
    }
}

impl Visit for String {
    fn visit<'a>(&'a mut self, parts: &mut Parts<'a>) {
        parts.current.keys.push(self);
    }
}

impl Visit for Json {
    fn visit<'a>(&'a mut self, parts: &mut Parts<'a>) {
        parts.current.variables.push(self);
    }
}

impl<T: Visit> Visit for Option<T> {
    fn visit<'a>(&'a mut self, parts: &mut Parts<'a>) {
        self.iter_mut().for_each(|one| one.visit(parts));
    }
}

impl<T: Visit> Visit for Vec<T> {
    fn visit<'a>(&'a mut self, parts: &mut Parts<'a>) {
        self.iter_mut().for_each(|one| one.visit(parts));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::{EnqueueJobRequest, EnqueueJobsRequest, ListRunsRequest};

    #[test]
    fn the_tenant_of_the_client_is_the_default_at_any_depth() {
        let mut jobs = EnqueueJobsRequest::new([EnqueueJobRequest::new("a").tenant_id("own"), EnqueueJobRequest::new("b")]);
        Parts::of(&mut jobs, "acme");
        assert_eq!([&jobs.items[0].tenant_id, &jobs.items[1].tenant_id], ["own", "acme"]);
        let mut all = ListRunsRequest::new();
        Parts::of(&mut all, "acme");
        assert_eq!(all.filter.unwrap().tenant_id, "acme");
    }
}
